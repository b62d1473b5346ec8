package verdict_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

func TestLongerTrainingIsNotAdvised(t *testing.T) {
	measured := func(accuracy, training float64, images int) wire.Classifier {
		return wire.Classifier{Images: images, Accuracy: &accuracy, Training: &training, Guessing: new(0.5), Margin: confidence.Margin(accuracy, images)}
	}
	for name, c := range map[string]struct {
		classifier wire.Classifier
		trained    int
		first, has string
	}{
		"at chance":           {measured(0.51, 0.5, 500), 2000, "coordinator views", "views.student.flip=0\n"},
		"at chance, by heart": {measured(0.51, 1, 500), 2000, "coordinator views", "memorised"},
		"overfits":            {measured(0.65, 0.85, 500), 2000, "Add images", "Start from pretrained weights"},
		"three a class":       {measured(0.5, 0.5, 2), 6, "6 training images for 2 classes", "views.whole=true"},
		"few, and learning":   {measured(0.7, 0.75, 500), 6, "Add images", "Start from pretrained weights"},
		"none held out":       {wire.Classifier{CrossValidated: &wire.CrossValidation{Labels: 40, Teacher: 0.55, Untrained: 0.5}}, 40, "coordinator views", "views.levels"},
	} {
		s := spec(t)
		s.Views.Student.Flip, s.Student.IdentityInit = 0.5, true
		v := verdict.Of(verdict.Figures{Spec: s, Classifier: c.classifier, Trained: c.trained, Classes: 2})
		trains := slices.ContainsFunc(v.Actions, func(a wire.Action) bool { return a.Action == wire.ActionTrain })
		if text := v.Text(); trains || strings.Contains(text, "longer") || !strings.Contains(v.Next[0], c.first) || !strings.Contains(text, c.has) {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}
