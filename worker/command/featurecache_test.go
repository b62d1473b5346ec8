//go:build slow

package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"pupil/internal/learn/featurecache"
	"pupil/internal/net/inspect"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/storage/dir"
)

// costlyModel is the folder of an untrained network with few weights, and just enough multiply-adds for the feature cache.
func costlyModel(t *testing.T) string {
	t.Helper()
	c := nn.ModelConfig{Architecture: "resnet18_cifar", Width: 0.25, Size: 176, Channels: 1}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s, folder := n.NewState(), t.TempDir()
	n.Init(s, 1)
	b, err := dir.New(folder)
	if err == nil {
		err = nn.SaveFolder(t.Context(), b, n, s, c, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return folder
}

func TestCommandsShareTheFeatureCache(t *testing.T) {
	model, work := costlyModel(t), t.TempDir()
	photos := album(t, map[string][]byte{"up/1.png": square(t, 1), "up/2.png": square(t, 2), "down/1.png": square(t, 15), "down/2.png": square(t, 16)})
	extract := func(images string) (stdout, stderr string) {
		t.Helper()
		stdout, stderr, err := perform(extractCommand(), nil, model, images)
		if err != nil {
			t.Fatal(err)
		}
		return stdout, stderr
	}
	want, _ := extract(photos)
	t.Setenv(featurecache.SizeVariable, "100MB")
	t.Setenv(featurecache.FolderVariable, filepath.Join(model, nn.ConfigFile, "below a file"))
	if got, said := extract(photos); got != want || strings.Count(said, "is read-only, full") != 1 {
		t.Errorf("with a cache that cannot be written: equal %v, %q", got == want, said)
	}
	t.Setenv(featurecache.FolderVariable, t.TempDir())
	extract(filepath.Join(photos, "up"))
	if got, said := extract(photos); got != want || !strings.Contains(said, "2 images from the feature cache") {
		t.Errorf("with half of the images in the cache: equal %v, %q", got == want, said)
	}
	gallery := filepath.Join(work, "gallery")
	for _, c := range []struct {
		command *cobra.Command
		args    []string
		cached  int // in its summary; 0: it has none
	}{
		{extractCommand(), []string{photos, "--out", filepath.Join(work, "features.npy")}, 4},
		{fitHeadCommand(), []string{photos}, 4},
		{classifyCommand(), []string{photos}, 0},
		{enrollCommand(), []string{photos, "--gallery", gallery}, 4},
		{identifyCommand(), []string{photos, "--gallery", gallery}, 0},
		{evalCommand(), []string{"--train", photos, "--test", newUpsAndDowns(t), "--corruptions=false"}, 4},
	} {
		out, said, err := perform(c.command, nil, append([]string{model, "--json"}, c.args...)...)
		if err != nil {
			t.Fatal(err)
		}
		var summary struct{ Cached int }
		if c.cached > 0 {
			testfile.JSON(t, []byte(out), &summary)
		}
		if summary.Cached != c.cached || !strings.Contains(said, "4 images from the feature cache") {
			t.Errorf("%s: %d cached, %q", c.command.Name(), summary.Cached, said)
		}
	}
	t.Setenv(featurecache.SizeVariable, "much")
	if _, _, err := perform(extractCommand(), nil, model, os.DevNull); err == nil || !strings.Contains(err.Error(), featurecache.SizeVariable) {
		t.Errorf("a size that is none: %v", err)
	}
}

// TestAJobsTeacherUsesTheFeatureCache runs what coordinator init runs. At this size the example's teacher is costly enough.
func TestAJobsTeacherUsesTheFeatureCache(t *testing.T) {
	t.Setenv(featurecache.SizeVariable, "100MB")
	t.Setenv(featurecache.FolderVariable, t.TempDir())
	var changes [2]inspect.Change
	for i := range changes {
		out, _, err := perform(inspectCommand(), nil, "../../deploy/examples/fashion.yaml", "--set", "teacher.size=256", "--int8", "--json")
		if err != nil {
			t.Fatal(err)
		}
		var reports []inspect.Report
		testfile.JSON(t, []byte(out), &reports)
		changes[i] = *reports[1].Change
	}
	first, second := changes[0], changes[1]
	if first.Cached != 0 || second.Cached != second.Pictures || first.Median == 0 || second.Median != first.Median {
		t.Errorf("first %+v, then %+v", first, second)
	}
}
