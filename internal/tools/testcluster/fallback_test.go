//go:build training

package testcluster_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/dir"
)

// TestFallbackNetworks: where the hub lacks the default student, init takes the next one, and the better of two teachers. The job keeps the frozen weights,
// gives the same ones with one worker or two, and ends with a line for each network.
func TestFallbackNetworks(t *testing.T) {
	t.Parallel()
	folder, hub, start := clothes(t, 10), testhub.New(t), t.TempDir()
	n, err := nn.New(arch.Config{Architecture: "mobilenet_v2", Width: 0.25, Size: 96, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	state := n.NewState()
	n.Init(state, 1)
	b, err := dir.New(start)
	if err == nil {
		err = nn.SaveFolder(t.Context(), b, n, state, nn.ModelConfig{Config: n.Config()}, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	for name, from := range map[string]string{
		"timm/mobilenetv2_100.ra_in1k":   start,
		"facebook/dinov2-small":          testmodel.Folder(t, "dinov2"),                                              // random weights
		"google/siglip-base-patch16-224": filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"), // which knows clothes
	} {
		files := map[string][]byte{}
		for _, file := range []string{"config.json", "model.safetensors"} {
			files[file] = testfile.Read(t, filepath.Join(from, file))
		}
		hub.Publish(name, testhub.Model{Files: files})
	}
	do := func(args ...string) string {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, args...)
		cmd.Dir, cmd.Env = folder, append(os.Environ(), hub.Environment()...)
		said, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, said)
		}
		return string(said)
	}
	if said := do("init", "few", "job"); !regexp.MustCompile(`(?s)starts from timm/mobilenetv2.*on 100 images.*siglip\S+ reaches \d+%; it is the best teacher`).MatchString(said) {
		t.Error(said)
	}
	ending := regexp.MustCompile(`(?s)SHA-256 of the weights +(\w+).*\nteacher +[89]\d\.\d% right [^\n]* MB [^\n]* ms [^\n]*\nstudent [^\n]*% right [^\n]* ms [^\n]*\n\nModels to choose`)
	one, two := do("run", "job/job.yaml", "--set", "epochs=2", "--storage", "one"), do("run", "job/job.yaml", "--set", "epochs=2", "--workers", "2", "--storage", "two")
	if a, b := ending.FindStringSubmatch(one), ending.FindStringSubmatch(two); a == nil || b == nil || a[1] != b[1] {
		t.Fatalf("%s\n%s", one, two)
	}
	trained, err := trained.Open(t.Context(), filepath.Join(folder, "one", "student"), weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	same := 0
	for same < len(state.Params) && state.Params[same] == trained.State.Params[same] {
		same++
	}
	if same < 1000 || same > len(state.Params)/4 || !slices.Equal(trained.State.Buffers, state.Buffers) {
		t.Errorf("the first %d of %d weights are as they were, or the statistics have changed", same, len(state.Params))
	}
}
