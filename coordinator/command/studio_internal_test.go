package command

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testhub"
)

// TestStudioRefusesMistypedModels: the error names the flag, and comes before the studio has made its folder.
func TestStudioRefusesMistypedModels(t *testing.T) {
	testhub.Use(t)
	for _, flag := range []string{"--teacher", "--reader", "--start-from"} {
		for _, name := range []string{"hf://facebook/dinov2-smal", "facebook/dinov2-smal", "resnet19", "torchvision://resnet19", "nowhere.pth", t.TempDir()} {
			folder := filepath.Join(t.TempDir(), "project")
			cmd := studioCommand()
			cmd.SetArgs([]string{folder, "--no-open", flag, name})
			cmd.SetOut(io.Discard)
			cmd.SetErr(io.Discard)
			if err := cmd.ExecuteContext(t.Context()); err == nil || !strings.HasPrefix(err.Error(), flag+": ") {
				t.Errorf("%s %s: %v", flag, name, err)
			}
			if _, err := os.Stat(folder); err == nil {
				t.Errorf("%s %s: the folder was made", flag, name)
			}
		}
	}
}

// TestStudioAcceptsModels: that includes a model of the hub while the hub cannot be asked, since one can still label by hand.
func TestStudioAcceptsModels(t *testing.T) {
	testhub.Use(t).Publish("acme/teacher", testhub.Model{Files: map[string][]byte{"model.safetensors": {0}}})
	accept := func(name string) {
		if err := (&studioFlags{teacher: name}).checkModels(t.Context()); err != nil {
			t.Errorf("%q: %v", name, err)
		}
	}
	for _, name := range []string{"", "none", "resnet18", "torchvision://resnet18", "hf://acme/teacher", "../../deploy/examples/fashion-teacher"} {
		accept(name)
	}
	t.Setenv("HF_HUB_OFFLINE", "1")
	accept("hf://acme/uncached")
}

func TestStudioTakesClusterWithOrWithoutStorage(t *testing.T) {
	for line, want := range map[string]string{
		"flowers --cluster":                "flowers",
		"--cluster --no-open flowers":      "flowers",
		"flowers --cluster s3://bucket":    "flowers",
		"--cluster /shared flowers":        "flowers",
		"--cluster=/shared flowers":        "flowers",
		"--cluster /shared":                "",
		"--cluster --coordinator a.lan:70": "",
	} {
		flags := studioCommand().Flags()
		if err := flags.Parse(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
		f := studioFlags{storage: flags.Lookup("cluster").Value.String()}
		if got := strings.Join(f.folders(flags.Args(), strings.Fields(line)), " "); got != want || f.storage == "" {
			t.Errorf("%s: the folder is %q, and the storage %q", line, got, f.storage)
		}
	}
}
