package tags

import (
	"cmp"
	"strings"

	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Grade counts the tags that both the label and the prediction have, among those that either has. The loss is the squared error per tag that applies, so
// that the many which do not apply do not dilute it.
func (Task) Grade(prediction task.Prediction, _ task.Outputs, truth task.Truth) (task.Grade, error) {
	p := prediction.(Prediction)
	t, err := target.DecodeTags(truth.Target)
	if err != nil {
		return task.Grade{}, err
	}
	yes, unknown, given := set(t.Yes), set(t.Unknown), set(p.Tags)
	var both, either, applying, squares float64
	for _, name := range p.names {
		if unknown[name] {
			continue
		}
		miss := p.Scores[name]
		if yes[name] {
			miss, applying = 1-miss, applying+1
		}
		if squares += float64(miss * miss); yes[name] || given[name] {
			either++
		}
		if yes[name] && given[name] {
			both++
		}
	}
	list := func(tags []string) string { return cmp.Or(strings.Join(tags, ", "), "no tags") }
	g := task.Grade{Right: 1, Loss: squares / max(1, applying), Label: list(t.Yes), Answer: list(p.Tags)}
	if either > 0 {
		g.Right = both / either
	}
	return g, nil
}
