package command

import (
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
)

func TestSummaryAdvice(t *testing.T) {
	for _, c := range []struct {
		verdict wire.Verdict
		says    string
	}{
		{wire.Verdict{State: wire.StateLearning}, "coordinator run a.yaml --set epochs=2 --set student.init=s"},
		{wire.Verdict{State: wire.StateUnknown, Next: []string{wire.ViewsCommand}}, "coordinator views a.yaml --set epochs=2\n"},
		{wire.Verdict{State: wire.StateOverfitting, Actions: []wire.Action{{Action: wire.ActionPictures}}}, "worker predict s"},
		{wire.Verdict{State: wire.StateOverfitting, Actions: []wire.Action{{Action: wire.ActionPictures}}}, "coordinator update r IMAGES"},
	} {
		var s evaluate.Summary
		var out strings.Builder
		s.Folder, s.Student, s.Verdict, s.Classifier = "r", "s", &c.verdict, &wire.Classifier{}
		err := printSummary(&out, &s, "a.yaml", []string{"epochs=2"})
		if text := out.String(); err != nil || !strings.Contains(text, c.says) || strings.Contains(text, "further") != (c.verdict.State == wire.StateLearning) {
			t.Errorf("%s: %v\n%s", c.verdict.State, err, text)
		}
	}
}

func TestSummaryOmitsUnknownFigures(t *testing.T) {
	for _, s := range []evaluate.Summary{{}, {ImagesPerSecond: 50, Loss: 0.5}} {
		var out strings.Builder
		err, known := printSummary(&out, &s, "", nil), s.ImagesPerSecond > 0
		if text := out.String(); err != nil || strings.Contains(text, "images/s") != known || strings.Contains(text, "loss") != known {
			t.Errorf("%v\n%s", err, text)
		}
	}
}
