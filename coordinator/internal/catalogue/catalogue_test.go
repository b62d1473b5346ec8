package catalogue_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/internal/catalogue"
	"pupil/internal/base/system"
	"pupil/internal/tools/testfile"
)

// TestRunsOfReleases reads each release's run as finished, and as unfinished once its student is damaged or gone.
func TestRunsOfReleases(t *testing.T) {
	records, err := filepath.Glob("../../../internal/tools/testcluster/testdata/*/*/run/run.json")
	if err != nil || len(records) < 5 {
		t.Fatal(records, err)
	}
	for _, record := range records {
		root := t.TempDir()
		folder := testfile.Copy(t, filepath.Join(root, "a"), filepath.Dir(record))
		var want struct {
			Steps   int
			Weights string `json:"weights_sha256"`
		}
		testfile.JSON(t, testfile.Read(t, filepath.Join(folder, "summary.json")), &want)
		r, err := catalogue.Entry{Name: "a", Storage: system.FileURL(folder)}.Open(t.Context(), system.FileURL(root))
		if err != nil {
			t.Fatal(record, err)
		}
		if c, err := r.Command(t.Context()); err != nil || !c.Found.Done || c.Found.Step != want.Steps || c.Found.Weights != want.Weights {
			t.Errorf("%s: %+v, want %+v: %v", record, c.Found, want, err)
		}
		weights := testfile.Read(t, filepath.Join(folder, catalogue.WeightsKey))
		weights[len(weights)-1] ^= 1
		for _, damaged := range [][]byte{weights, weights[:len(weights)/2]} {
			testfile.Write(t, filepath.Join(folder, catalogue.WeightsKey), damaged)
			if c, err := r.Command(t.Context()); err != nil || c.Found.Done || c.Found.Fault == "" {
				t.Errorf("%s with %d damaged bytes: %+v: %v", record, len(damaged), c.Found, err)
			}
		}
		if err := os.RemoveAll(filepath.Join(folder, "student")); err != nil {
			t.Fatal(err)
		}
		if c, err := r.Command(t.Context()); err != nil || c.Found.Done || c.Restore < 1 || c.Restore != c.Found.Step {
			t.Errorf("%s without its student: %+v from step %d: %v", record, c.Found, c.Restore, err)
		}
	}
}
