package studio

import (
	"maps"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/tools/testfile"
)

func TestUpdateKnowsTheRenamedClasses(t *testing.T) {
	p := &Project{Folder: t.TempDir()}
	testfile.Write(t, p.training(1, jobFolder, plan.File), []byte("name: pets\ndataset: {train: train}\nstudent: {architecture: plain8, size: 32}\nloss: [{name: cross_entropy}]\nsteps: 1\n"))
	testfile.Write(t, p.training(1, requestFile), []byte(`{"made": {"classes": ["cat", "dog"]}}`))
	if err := p.renamedOutside("cat", "puss"); err != nil {
		t.Fatal(err)
	}
	if u, _ := p.updateOf(1); u == nil || !maps.Equal(u.Renamed, map[string]string{"cat": "puss"}) {
		t.Errorf("%+v", u)
	}
}
