//go:build slow && !race

package heads_test

import (
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/model"
	"pupil/worker/heads"
)

func TestFitIsJudgedByNewImages(t *testing.T) {
	m := fruitRun(t)
	c := heads.FitConfig{Probe: model.DefaultProbeConfig(), Holdout: 0.25}
	c.Probe.C = 0
	all := []string{"apple", "banana", "grape", "lime"}

	// The student was trained on all of these, so the held-out images of its job judge, 19 of which are none of them.
	trained, classes := fruits(t, m, 0, all...)
	fit, err := heads.FitTo(t.Context(), m, trained, classes, c)
	if err != nil || fit.Seen == nil || *fit.Seen != 32 || fit.From != heads.HeldFromRun || len(fit.Held.Labels) != 19 || fit.Rival != nil || fit.C == 0 {
		t.Fatalf("%+v, %v", fit, err)
	}
	right := len(subset.Where(len(fit.Guesses), func(i int) bool { return fit.Guesses[i].Class == classes[fit.Held.Labels[i]] }))
	if right != 18 { // a lime lies among the grapes
		t.Errorf("%d of 19 are right", right)
	}
	if err := fit.Head.Save(t.Context(), m.Folder, model.HeadFile); err != nil {
		t.Fatal(err)
	}

	// Of new images a quarter judges, and the head that is there has not seen them.
	fresh, _ := fruits(t, m, 200, all...)
	fit, err = heads.FitTo(t.Context(), m, fresh, classes, c)
	if err != nil || *fit.Seen != 0 || fit.From != heads.HeldFromImages || len(fit.Held.Labels) != 8 || fit.Rival == nil ||
		*fit.Rival != (heads.Comparison{Present: 1, New: 1, Images: 8}) {
		t.Fatalf("%+v, %v", fit, err)
	}

	// Without a share to hold out nothing is judged.
	fit, err = heads.FitTo(t.Context(), m, trained, classes, heads.FitConfig{Probe: c.Probe})
	if err != nil || fit.From != "" || fit.Guesses != nil || fit.Rival != nil || fit.Rival.Better() {
		t.Errorf("%+v, %v", fit, err)
	}
}
