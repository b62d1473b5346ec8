package plan

import (
	"errors"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/job/wire"
)

func TestAClassThatNoImageGets(t *testing.T) {
	for name, c := range map[string]struct {
		labels, assigned, unseen int // of the last class, beside two of 100 images
		config                   Config
		stops, warns             bool
	}{
		"none":                {stops: true},
		"a few strays":        {assigned: 4, stops: true},
		"in a large sample":   {unseen: 5000, stops: true},
		"a rare class":        {assigned: 12},
		"only its labels":     {labels: 10, warns: true},
		"intended":            {config: Config{Assume: "intended"}, warns: true},
		"an update has a few": {config: Config{Update: &Update{}}},
	} {
		c.config.Pictures = "many/"
		m := newStages(t, c.config).count(0, 0, c.labels)
		look := &wire.Look{Seen: 200, Images: 200 + c.unseen, Classes: []wire.ClassCount{{Class: "glass", Images: 100}, {Class: "paper", Images: 100}, {Class: "trash", Images: c.assigned}}}
		err := m.selector().checkFound(m.d, look)
		if errors.Is(err, usage.Err) != c.stops || c.stops && !strings.Contains(err.Error(), "examples into many/trash") || (len(m.warnings) > 0) != c.warns {
			t.Errorf("%s: %v, with the warnings %q", name, err, m.warnings)
		}
	}
}

// TestExamplesOfOneClass follows that advice.
func TestExamplesOfOneClass(t *testing.T) {
	m := packed(t, Config{Pictures: album(t, map[string][2]int{".": {0, 200}, "trash": {200, 230}}), Classes: []string{"glass", "paper", "trash"}, Teacher: None})
	if s := m.d.split; s.unlabelled != 200 || s.byClass[2] != 30 || s.test.images+s.spare.images > 0 {
		t.Errorf("%d images are unlabelled, the classes have %v, and %d are held out", s.unlabelled, s.byClass, s.test.images+s.spare.images)
	}
	if w := m.d.requirements(); !w.OnlyExamples || w.AimsAtRecall() {
		t.Error("the examples are taken for the classes' frequencies")
	}
}
