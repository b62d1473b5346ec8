package tags

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Prediction lists the tags that apply to an image, most probable first, and gives every tag's probability.
type Prediction struct {
	Tags   []string           `json:"tags"`
	Scores map[string]float64 `json:"scores"`
	task.Familiarity

	names []string
}

// Predict returns a Prediction. A threshold in the options replaces those of all tags.
func (Task) Predict(out task.Outputs, o task.Options) task.Prediction {
	p := Prediction{Tags: []string{}, Scores: make(map[string]float64, len(out.Names)), Familiarity: out.Familiarity(o), names: out.Names}
	for k, name := range out.Names {
		threshold := usualThreshold
		if out.Calibration != nil {
			threshold = out.Calibration[k]
		}
		if p.Scores[name] = confidence.Sigmoid(out.Logits[k]); p.Scores[name] >= cmp.Or(o.Threshold, threshold) {
			p.Tags = append(p.Tags, name)
		}
	}
	slices.SortStableFunc(p.Tags, func(a, b string) int { return cmp.Compare(p.Scores[b], p.Scores[a]) })
	return p
}

// Columns has the tags that apply, and each tag's score.
func (Task) Columns(names []string, _ task.Options) []string {
	columns := []string{"tags"}
	for _, name := range names {
		columns = append(columns, "score_"+name)
	}
	return append(columns, "none", "novelty")
}

// Cells implements task.Prediction.
func (p Prediction) Cells() []any {
	cells := []any{strings.Join(p.Tags, ";")}
	for _, name := range p.names {
		cells = append(cells, p.Scores[name])
	}
	return p.AppendCells(cells)
}

// Text gives each tag that applies with its percentage.
func (p Prediction) Text() (fields []string, warning string) {
	for _, tag := range p.Tags {
		fields = append(fields, fmt.Sprintf("%s %.1f%%", tag, 100*p.Scores[tag]))
	}
	if fields == nil {
		fields = []string{"(no tags)"}
	}
	return fields, p.Warning()
}

// Draw lists the tags below the image.
func (p Prediction) Draw(w io.Writer, img *augment.Image) error { return task.Caption(w, img, p) }
