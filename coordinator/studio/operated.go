package studio

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"pupil/internal/data/splitname"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
)

// operated is how a student answers at the recall that it has been given. Its other figures are those of the likelier class, by which students are compared.
type operated struct {
	Goal    string   `json:"goal"` // such as "90% of glass"
	Cost    string   `json:"cost"` // "": the recall cannot hold, so the student gives no answers
	Version string   `json:"version"`
	Right   int      `json:"right"` // of the test images, or else of the held-out ones
	Of      int      `json:"of"`
	Classes []Recall `json:"classes"`

	key     string // what it was made from
	answers []Answer
}

// unmet reports whether there is a recall that cannot hold.
func (o *operated) unmet() bool { return o != nil && o.Cost == "" }

// operatingPoint changes whenever a training's student gets another recall or threshold.
func (p *Project) operatingPoint(number int) string {
	data, _ := os.ReadFile(filepath.Join(p.training(number, runFolder, wire.StudentFolder), model.ConfidenceFile)) // Without it there is no recall.
	return versionOf(string(data))
}

// operate returns nil for a student without a recall.
func (s *Studio) operate(ctx context.Context, t tested) (*operated, error) {
	version := s.project.operatingPoint(t.Number)
	key := fmt.Sprint(t.Ended, version, t.Renamed)
	if t.Test != nil {
		key += fmt.Sprint(t.Test.images)
	}
	s.scoring.Lock()
	defer s.scoring.Unlock()
	o := s.operated[t.Number]
	if o == nil || o.key != key {
		o = &operated{Version: version, key: key}
		if err := s.measure(ctx, t, o); err != nil {
			return nil, err
		}
		s.operated[t.Number] = o
	}
	if o.Goal == "" {
		return nil, nil
	}
	return o, nil
}

// measure fills in what a student does at its recall, if it has one.
func (s *Studio) measure(ctx context.Context, t tested, o *operated) error {
	p, names := s.project, names(t.Renamed)
	student := p.training(t.Number, runFolder, wire.StudentFolder)
	if !isThere(filepath.Join(student, model.ConfidenceFile)) {
		return nil
	}
	_, c, err := openClassifier(ctx, student)
	if err != nil || c == nil || len(c.Recalls()) == 0 {
		return err
	}
	var goals, costs []string
	for _, class := range c.Recalls().Names() {
		goals = append(goals, confidence.Percent(c.Recalls()[class])+" of "+names.now(class))
	}
	o.Goal = strings.Join(goals, " and ")
	points, unmet := c.PointsAt(c.Recalls())
	if unmet != nil {
		return nil
	}
	for _, point := range points {
		costs = append(costs, offerOf(point, names).Text)
	}
	o.Cost = strings.Join(costs, "; ")

	if packed := p.training(t.Number, jobFolder, splitname.Test); t.Test != nil {
		guesses, failed := p.guess(ctx, t.Number, t.Test.images, question{top: 1, atRecall: true})
		o.answers, err = answersOf(t.Test.images, guesses, names), failed
	} else if isThere(packed) {
		o.answers, err = classify(ctx, student, question{top: 1, folder: packed, labelled: true, atRecall: true})
		names.rename(o.answers)
	}
	o.Classes = recalls(o.answers)
	for _, class := range o.Classes {
		o.Right, o.Of = o.Right+class.Right, o.Of+class.Of
	}
	return err
}
