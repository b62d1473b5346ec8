package studio

import (
	"context"
	"net/http"
	"slices"

	"pupil/internal/job/card"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

// This file lets the page choose the operating point of a model for two classes.

const lowestRecall = 50 // percent

// tradeoff is what it costs to find more of one class.
type tradeoff struct {
	Class  string       `json:"class"`
	Curve  [][2]float64 `json:"curve"`  // false alarms and recall on the held-out and the test images
	Offers []offer      `json:"offers"` // the recalls that these can set, in ascending order
	Chosen float64      `json:"chosen"` // 0: none

	Examples int `json:"examples"` // of the class, that the model has not learned
	Least    int `json:"least"`    // that any offer takes
}

type offer struct {
	confidence.Point
	Text string `json:"text"`
}

func offerOf(p confidence.Point, n names) offer {
	p.Name, p.Other = n.now(p.Name), n.now(p.Other)
	return offer{p, p.Text()}
}

// openClassifier returns the model in a folder with its classifier as it is stored, which may be nil.
func openClassifier(ctx context.Context, folder string) (*model.Model, *model.Classifier, error) {
	m, err := inference.Open(ctx, folder)
	if err != nil {
		return nil, nil, err
	}
	c, err := m.Present(ctx)
	return m, c, err
}

// recall returns a tradeoff for each class of the model in use, the rarer first. Of more than two classes, it returns only those that have a recall.
func (s *Studio) recall(_ http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	names, err := s.project.names(n)
	if err != nil {
		return nil, err
	}
	_, folder := s.project.modelInUse(n)
	_, c, err := openClassifier(r.Context(), folder)
	all := []tradeoff{}
	if err != nil || !s.takesRecall(c) {
		return all, err
	}
	for _, class := range c.Classes {
		if len(c.Classes) == 2 || c.Recalls()[class] > 0 {
			all = append(all, tradeoffOf(c, class, names))
		}
	}
	slices.SortStableFunc(all, func(a, b tradeoff) int { return a.Examples - b.Examples })
	return all, nil
}

func tradeoffOf(c *model.Classifier, class string, n names) tradeoff {
	curve, _ := c.Curve(class)
	t := tradeoff{Class: n.now(class), Curve: curve.ROC(), Offers: []offer{}, Chosen: c.Recalls()[class]}
	t.Examples, t.Least = curve.Examples(), confidence.Least(lowestRecall/100.0, false)
	for percent := lowestRecall; percent < 100; percent++ {
		if points, err := c.PointsAt(confidence.Recalls{class: float64(percent) / 100}); err == nil { // Others take more images.
			t.Offers = append(t.Offers, offerOf(points[0], n))
		}
	}
	return t
}

// chooseRecall makes a recall the default of the model in use, and of the student that the exports are made from. A recall of 0 removes it.
func (s *Studio) chooseRecall(w http.ResponseWriter, r *http.Request) (any, error) {
	n, err := s.number(r)
	if err != nil {
		return nil, err
	}
	var body struct {
		Class  string
		Recall float64
	}
	if err := read(w, r, &body); err != nil {
		return nil, err
	}
	names, err := s.project.names(n)
	if err != nil {
		return nil, err
	}
	s.choosing.Lock()
	defer s.choosing.Unlock()
	defer s.tuned.Add(1)
	if body.Recall == 0 {
		return nil, s.giveRecalls(r.Context(), n, nil)
	}
	for _, folder := range s.project.modelFolders(n) {
		_, c, err := openClassifier(r.Context(), folder)
		if err != nil || c == nil {
			return nil, err
		}
		if _, err := c.PointsAt(confidence.Recalls{names.own(body.Class): body.Recall}); err != nil {
			return nil, refuse("%v", err)
		}
	}
	return nil, s.giveRecalls(r.Context(), n, confidence.Recalls{body.Class: body.Recall})
}

// giveRecalls makes some recalls the default of a training's models, as far as these have the classes. It does so even if they cannot hold: a model then gives
// no answer rather than another kind of answer, and the page says why. The caller holds s.choosing.
func (s *Studio) giveRecalls(ctx context.Context, number int, wanted confidence.Recalls) error {
	names, err := s.project.names(number)
	if err == nil {
		err = s.calibrate(ctx, number, len(wanted) > 0)
	}
	if err != nil {
		return err
	}
	own := confidence.Recalls{}
	for class, recall := range wanted {
		own[names.own(class)] = recall
	}
	for _, folder := range s.project.modelFolders(number) {
		m, c, err := openClassifier(ctx, folder)
		if err == nil && c != nil {
			err = m.SaveRecalls(ctx, c, own.Of(c.Classes))
		}
		if err == nil && c != nil {
			_, err = card.Refresh(ctx, m.Folder)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
