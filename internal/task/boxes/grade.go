package boxes

import (
	"fmt"

	"pupil/internal/task"
)

// Grade is the F1 score of the boxes that reach the threshold. The loss is the squared error of all boxes' scores per object, in which an object without
// any box has a score of 0.
func (Task) Grade(p task.Prediction, _ task.Outputs, truth task.Truth) (task.Grade, error) {
	s := newScorer()
	if err := s.Add(p, truth); err != nil {
		return task.Grade{}, err
	}
	var objects, boxed, squares float64
	for _, r := range s.records {
		objects += float64(r.objects[0])
		for _, o := range r.outcomes {
			if o.ignored&1 == 0 && (o.score >= faintest || o.printed) {
				miss := o.score - float64(o.hit&1)
				boxed, squares = boxed+float64(o.hit&1), squares+float64(miss*miss)
			}
		}
	}
	found, given := s.tally()
	g := task.Grade{Right: 1, Loss: (squares + objects - boxed) / max(1, objects), Answer: fmt.Sprintf("%.0f missed, %.0f false", objects-found, given-found)}
	if objects+given > 0 {
		g.Right = 2 * found / (objects + given)
	}
	return g, nil
}
