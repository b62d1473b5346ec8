//go:build slow

package command

import (
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/nn"
	"pupil/storage/mem"
	"pupil/worker/carry"
)

// TestWithoutHeldOutImages: few labels are cross-validated, and with none the verdict asks for some.
func TestWithoutHeldOutImages(t *testing.T) {
	for labels, want := range map[int]string{4: "Cross-validated on the 8 labels", 0: "agreement is not accuracy"} {
		teacher, overrides := copied(t), []string(nil)
		if labels == 0 {
			teacher, overrides = reader(t, "siglip"), []string{`teacher.head.prompt="a {}"`}
		}
		spec, err := job.Load(headJob(t, teacher, labels), overrides)
		if err != nil {
			t.Fatal(err)
		}
		j, err := setup.Open(t.Context(), spec)
		if err != nil {
			t.Fatal(err)
		}
		state, err := carry.FirstState(t.Context(), j)
		folder := mem.New()
		if err == nil {
			err = nn.SaveFolder(t.Context(), folder, j.Student, state.Model, j.StudentConfig, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Run: mem.New()})
		if err != nil {
			t.Fatal(err)
		}
		if c := r.Classifier; !strings.Contains(r.Verdict.Text(), want) || c.Accuracy != nil || (c.Range != nil) != (labels > 0) || labels > 0 && c.CrossValidated.Teacher < 0.8 {
			t.Errorf("%d labels: %+v\n%s", labels, c, r.Verdict.Text())
		}
	}
}
