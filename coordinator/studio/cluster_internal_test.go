package studio

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/job"
	"pupil/internal/base/system"
	"pupil/internal/tools/testfile"
)

// TestSend: a folder of images and a file of weights come to the cluster's storage, and what lies elsewhere stays there.
func TestSend(t *testing.T) {
	here, there := t.TempDir(), t.TempDir()
	for _, name := range []string{"train/manifest.json", "net-1.pth", "other.pth"} {
		path := filepath.Join(here, name)
		testfile.Write(t, path, []byte(name))
	}
	spec := job.Spec{}
	spec.Dataset.Train, spec.Dataset.Test = system.FileURL(filepath.Join(here, "train")), "s3://elsewhere/test"
	spec.Student.Init = system.FileURL(filepath.Join(here, "net-1.pth"))
	s := &Studio{config: Config{Logger: slog.New(slog.DiscardHandler)}}
	sent, err := s.send(t.Context(), spec, system.FileURL(there))
	if err != nil {
		t.Fatal(err)
	}
	if sent.Dataset.Test != spec.Dataset.Test {
		t.Errorf("the test set is in %s", sent.Dataset.Test)
	}
	for url, name := range map[string]string{sent.Dataset.Train: "train", sent.Student.Init: "start/net-1.pth"} {
		if want := system.FileURL(filepath.Join(there, sentFolder, name)); url != want {
			t.Errorf("%s is in %s, want %s", name, url, want)
		}
	}
	for name, want := range map[string]string{"train/manifest.json": "train/manifest.json", "start/net-1.pth": "net-1.pth", "start/other.pth": ""} {
		if data, _ := os.ReadFile(filepath.Join(there, sentFolder, name)); string(data) != want {
			t.Errorf("%s holds %q, want %q", name, data, want)
		}
	}
}
