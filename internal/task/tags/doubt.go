package tags

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Doubts reports the images with a tag that is probably wrong or missing. A tag needs a few examples for and against it to be judged.
func (t Task) Doubts(names []string, examples []task.Example) ([]task.Doubt, error) {
	const (
		fewest = 4
		limit  = 0.95 // on the probability that a tag is otherwise; docs/check.md has the figures
	)
	wanted, err := t.encodeAll(names, examples)
	if err != nil {
		return nil, err
	}
	judged := make([]bool, len(names))
	for k := range names {
		yes, no := split(examples, wanted, k)
		judged[k] = min(len(yes), len(no)) >= fewest
	}
	var doubts []task.Doubt
	for i, e := range examples {
		var missing, wrong, reasons []string
		score := 0.0
		for k, y := range wanted[i] {
			otherwise := math.Abs(y - confidence.Sigmoid(e.Logits[k]))
			if !judged[k] || y == task.Unknown || otherwise < limit {
				continue
			}
			if score = max(score, otherwise); y == 0 {
				missing, reasons = append(missing, names[k]), append(reasons, names[k]+" is missing")
			} else {
				wrong, reasons = append(wrong, names[k]), append(reasons, names[k]+" does not apply")
			}
		}
		if score > 0 {
			has, _ := target.DecodeTags(e.Target) // encodeAll has accepted it
			should := slices.DeleteFunc(slices.Concat(has.Yes, missing), func(tag string) bool { return slices.Contains(wrong, tag) })
			doubts = append(doubts, task.Doubt{Image: e.Image, Label: list(has.Yes), Suggested: list(should), Score: score, Reason: strings.Join(reasons, ", ")})
		}
	}
	return doubts, nil
}

// Guess is the more uncertain the more tags are near even odds.
func (t Task) Guess(names []string, logits []float64) (label string, uncertainty float64) {
	var likely []string
	for k, z := range logits {
		doubt := 2 * confidence.Sigmoid(-math.Abs(z))
		if uncertainty += doubt * doubt / float64(len(logits)); z >= 0 {
			likely = append(likely, names[k])
		}
	}
	return list(likely), uncertainty
}

// list writes tags as a table's cell has them.
func list(tags []string) string {
	return cmp.Or(strings.Join(slices.Sorted(slices.Values(tags)), "; "), "(no tags)")
}
