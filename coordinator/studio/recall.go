package studio

import (
	"context"
	"net/http"
	"slices"

	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

// This file lets the page choose the operating point of a model for two classes.

// tradeoff is what it costs to find more of one class.
type tradeoff struct {
	Class  string       `json:"class"`
	Curve  [][2]float64 `json:"curve"`  // false alarms and recall on the held-out images
	Offers []offer      `json:"offers"` // the recalls that these can set, in ascending order
	Chosen float64      `json:"chosen"` // 0: none

	examples int
}

type offer struct {
	confidence.Point
	Text string `json:"text"`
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

// recall returns a tradeoff for each class of the model in use, the rarer first. It returns none unless there are two, with held-out scores.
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
	if err != nil || c == nil || len(c.Classes) != 2 {
		return all, err
	}
	for _, class := range c.Classes {
		if t := tradeoffOf(c, class, names); t.Offers != nil {
			all = append(all, t)
		}
	}
	slices.SortStableFunc(all, func(a, b tradeoff) int { return a.examples - b.examples })
	return all, nil
}

func tradeoffOf(c *model.Classifier, class string, n names) tradeoff {
	curve, _ := c.Curve(class)
	t := tradeoff{Class: n.now(class), Curve: curve.ROC(), Chosen: c.Recalls()[class], examples: curve.Examples()}
	for percent := 50; percent < 100; percent++ {
		if points, err := c.PointsAt(confidence.Recalls{class: float64(percent) / 100}); err == nil { // Others take more images.
			p := points[0]
			p.Name, p.Other = n.now(p.Name), n.now(p.Other)
			t.Offers = append(t.Offers, offer{p, p.Text()})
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
	wanted := confidence.Recalls{}
	if body.Recall != 0 {
		wanted[names.own(body.Class)] = body.Recall
	}
	s.choosing.Lock()
	defer s.choosing.Unlock()
	_, inUse := s.project.modelInUse(n)
	for _, folder := range slices.Compact([]string{inUse, s.project.training(n, runFolder, wire.StudentFolder)}) {
		m, c, err := openClassifier(r.Context(), folder)
		if err != nil || c == nil {
			return nil, err
		}
		if _, err := c.PointsAt(wanted); err != nil {
			return nil, refuse("%v", err)
		}
		if err := m.SaveRecalls(r.Context(), c, wanted); err != nil {
			return nil, err
		}
	}
	return nil, nil
}
