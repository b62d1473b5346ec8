package verdict_test

import (
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
)

func TestRange(t *testing.T) {
	measured := wire.Classifier{Images: 200, Accuracy: new(0.8), Teacher: new(0.9), Training: new(0.99)}                 // Wilson's interval for 133 images is 0.724 to 0.859
	few := wire.Classifier{CrossValidated: &wire.CrossValidation{Labels: 100, Teacher: 0.9, Untrained: 0.7, Learned: 1}} // from 0.592, and up to 0.948
	half := wire.Classifier{CrossValidated: &wire.CrossValidation{Labels: 100, Teacher: 0.9, Untrained: 0.7, Learned: 0.5}}
	agreeing := func(share float64) wire.Classifier { // the teacher's own interval starts at 0.815
		return wire.Classifier{CrossValidated: &wire.CrossValidation{Labels: 100, Teacher: 0.9, Untrained: 0.7, Learned: 1, Agreement: share, Compared: 150}}
	}
	familiar := func(score float64) wire.Classifier {
		c := measured
		c.Familiar = verdict.Familiar(score, 80, 80)
		return c
	}
	series := dataset.Review{InSeries: true, Alike: 0.98, Scenes: 0.6}
	for name, c := range map[string]struct {
		figures      verdict.Figures
		expect, says string
	}{
		"held out":          {verdict.Figures{Classifier: measured}, "72% to 86% on new images", "accuracy is 80%"},
		"series":            {verdict.Figures{Classifier: measured, Review: series}, "48% on new scenes to 97% on images like these", "come in series"},
		"series by pixels":  {verdict.Figures{Classifier: measured, Review: dataset.Review{InSeries: true}}, "72% on new scenes to 99%", "come in series"},
		"a leak":            {verdict.Figures{Classifier: measured, Review: dataset.Review{InSeries: true, Leaked: 150}}, "72% to 86% on more images of the same scenes", "on new scenes is unknown"},
		"learned series":    {verdict.Figures{Classifier: familiar(0.95), Review: series}, "72% to 86% on new scenes, and 87% to 98% on more images of the learned ones", "80% on series that are new to it, and 95% on 80 further"},
		"series alike":      {verdict.Figures{Classifier: familiar(0.8), Review: series}, "72% to 88% on new images", "accuracy is 80%"},
		"few groups":        {verdict.Figures{Classifier: measured, Effect: 10}, "53% to 93%", "accuracy is 80%"},
		"groups":            {verdict.Figures{Classifier: measured, Review: dataset.Review{Grouped: true}}, "72% to 86%", "for images of new groups"},
		"unknown groups":    {verdict.Figures{Classifier: measured, Review: dataset.Review{Grouped: true, Partly: true}}, "72% to 86%", "groups are not known"},
		"shared groups":     {verdict.Figures{Classifier: measured, Review: dataset.Review{Grouped: true, Shared: 9}}, "72% to 86% on more images of the same groups", "on new groups is unknown"},
		"few labels":        {verdict.Figures{Classifier: few}, "59% to 98%", "Cross-validated on the 100 labels"},
		"few, half learned": {verdict.Figures{Classifier: half}, "30% to 98%", "gets 50% of them"},
		"few, agreeing":     {verdict.Figures{Classifier: agreeing(0.94)}, "80% to 98%", "answer for 94% of 150 unlabelled"},
		"few, disagreeing":  {verdict.Figures{Classifier: agreeing(0.4)}, "31% to 68%", "answer for 40% of 150"},
		"few, in series":    {verdict.Figures{Classifier: few, Review: series}, "36% on new scenes to 98%", "come in series"},
		"chose the teacher": {verdict.Figures{Classifier: few, Review: dataset.Review{ChoseTeacher: true}}, "59% to 98%", "used to choose it"},
		"no labels":         {verdict.Figures{Unlabelled: true, Review: series}, "", "agreement is not accuracy.\n\nWhat to try next:\n  - Label 50 new random images"},
	} {
		f, expect := c.figures, ""
		f.Spec = spec(t)
		if f.Classifier.Range = verdict.Range(f); f.Classifier.Range != nil {
			expect = f.Classifier.Range.Text()
		}
		if text := verdict.Of(f).Text(); (expect == "") != (c.expect == "") || !strings.Contains(expect, c.expect) || !strings.Contains(text, c.says) {
			t.Errorf("%s: %s\n%s", name, expect, text)
		}
	}
	f := verdict.Figures{Classifier: measured, Spec: spec(t)}
	f.Spec.Plateau.Patience = 3
	if text := verdict.Of(f).Text(); !strings.Contains(text, "also decide when training stops") {
		t.Error(text)
	}
}
