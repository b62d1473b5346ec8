package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/verification"
	"pupil/internal/model"
)

// How a student for faces is measured.
const (
	mostFaces     = 5000
	enrolled      = 3    // photographs of each person
	enrolments    = 20   // choices of these, over which identification is averaged
	falseAccepted = 0.01 // share of the pairs of two people
)

// comparePeople measures a student for faces, and its teacher, on the named people of the test split. It returns nil if there are too few of them.
func (e *evaluation) comparePeople(ctx context.Context, trained *model.Model) (*wire.People, error) {
	if !e.job.Spec.Dataset.Faces || e.test == nil || len(e.test.Manifest().Classes) < 2 {
		return nil, nil
	}
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	p := &wire.People{Enrolled: enrolled, FalseAccept: falseAccepted}
	for _, n := range []struct {
		name   string
		model  *model.Model
		scores *wire.PeopleScores
	}{{"the teacher", teacher, &p.Teacher}, {"the student", trained, &p.Student}} {
		e.network = n.name
		set := images.FromDataset(e.test, mostFaces)
		f, err := e.collect(ctx, n.model, set, func(done int) { e.report("%d of %d faces", done, set.Count) })
		if err != nil {
			return nil, fmt.Errorf("evaluate %s: %w", n.name, err)
		}
		f = f.Labelled()
		unit := model.Unit(f.Values, f.Width)
		v := verification.Of(unit, f.Width, f.Labels, falseAccepted)
		if v.Same == 0 || v.Different == 0 {
			return nil, nil
		}
		p.People, p.Faces = len(slices.Compact(slices.Sorted(slices.Values(f.Labels)))), len(f.Labels)
		*n.scores = wire.PeopleScores{Nearest: identify(unit, f.Width, f.Labels, e.Threads), Accepted: v.Accepted, EqualError: v.EqualError}
	}
	return p, nil
}

// identify returns the share of faces whose own person is the nearest one. Each person is the mean of a few faces, and the other faces are the queries.
func identify(unit []float32, width int, labels []int, threads int) float64 {
	faces := make([][]int, slices.Max(labels)+1)
	for i, person := range labels {
		faces[person] = append(faces[person], i)
	}
	faces = slices.DeleteFunc(faces, func(own []int) bool { return len(own) == 0 })
	right, asked := 0, 0
	for draw := range enrolments {
		var means []float32
		var queries [][]float32
		var owners []int
		for person, own := range faces {
			n := len(own)
			count, taken := max(1, min(enrolled, n-1)), map[int]bool{}
			var rows [][]float32
			for k := range count {
				i := own[(draw*n/enrolments+k*n/count)%n]
				rows, taken[i] = append(rows, unit[i*width:][:width]), true
			}
			means = append(means, vector.List(rows).Mean()...)
			for _, i := range own {
				if !taken[i] {
					queries, owners = append(queries, unit[i*width:][:width]), append(owners, person)
				}
			}
		}
		nearest := make([]int, len(queries))
		vector.List(queries).Products(model.Unit(means, width), threads, func(query int, cosines []float32) { nearest[query] = vector.Argmax(cosines) })
		for query, person := range nearest {
			if asked++; person == owners[query] {
				right++
			}
		}
	}
	return float64(right) / float64(max(1, asked))
}
