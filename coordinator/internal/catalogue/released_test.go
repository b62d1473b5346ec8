package catalogue_test

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/internal/catalogue"
	"pupil/internal/tools/testbucket"
)

// A false alarm would keep a user from downloading a student, so every kind that the releases have written must pass.
func TestReleasedStudentsAreWhole(t *testing.T) {
	verified := 0
	err := filepath.WalkDir("../../../internal/tools/testcluster/testdata/released", func(file string, _ fs.DirEntry, err error) error {
		run, ok := strings.CutSuffix(file, "/"+catalogue.WeightsKey)
		if !ok || filepath.Base(run) == "start" || filepath.Base(run) == "more" { // those students were copied out of their runs
			return err
		}
		s, err := catalogue.Verify(t.Context(), testbucket.Folder(t, run))
		if verified++; s.Fault != "" || s.Weights == "" {
			t.Errorf("%s: %+v", run, s)
		}
		return err
	})
	if err != nil || verified < 20 {
		t.Errorf("%d students, error %v", verified, err)
	}
}
