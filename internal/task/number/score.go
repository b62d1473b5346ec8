package number

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// NewScorer measures the mean absolute error. The scorer is a task.Plotter.
func (Task) NewScorer() task.Scorer { return &scorer{} }

// Details is the type of Score.Details.
type Details struct {
	Median     float64  `json:"median"`               // of the labels; Score.Guessing is the error of always answering it
	Coverage   float64  `json:"coverage"`             // share of the labels that are within their range
	Width      float64  `json:"width"`                // of the median range
	RareError  *float64 `json:"rare_error,omitempty"` // mean error of the labels that are furthest from the median, about a tenth of all
	RareImages int      `json:"rare_images,omitempty"`
}

type scorer struct {
	truths      []float64
	predictions []Prediction
	groups      confidence.Groups
}

func (s *scorer) Add(p task.Prediction, t task.Truth) error {
	if t.Target == "" {
		return nil
	}
	value, err := target.DecodeNumber(t.Target)
	if err == nil {
		s.truths, s.predictions = append(s.truths, value), append(s.predictions, p.(Prediction))
		s.groups.Add(t.Group, math.Abs(p.(Prediction).Value-value))
	}
	return err
}

func (s *scorer) Score() task.Score {
	n := len(s.truths)
	score := task.Score{Name: "mean error", Images: n, Text: "mean error: not measured, because no image has a number"}
	if n == 0 {
		return score
	}
	d := Details{Median: vector.Median(s.truths)}
	misses, distances, widths := make([]float64, n), make([]float64, n), make([]float64, n)
	for i, p := range s.predictions {
		truth := s.truths[i]
		misses[i], distances[i], widths[i] = math.Abs(p.Value-truth), math.Abs(d.Median-truth), p.Range[1]-p.Range[0]
		if p.Range[0] <= truth && truth <= p.Range[1] {
			d.Coverage++
		}
	}
	d.Coverage, d.Width = d.Coverage/float64(n), vector.Median(widths)
	score.Value, score.Guessing = mean(misses), mean(distances)
	score.SetMargin(max(margin(misses), 1.5*score.Guessing/float64(n)), &s.groups) // no miss in n images still allows for three
	text := func(v float64) string { return rounded(v, score.Guessing) }
	score.Figure = "mean error " + text(score.Value)
	score.Text = fmt.Sprintf("mean error: %s (± %s) on %s; always answering the median, %s, gets %s",
		text(score.Value), text(score.Margin), plural.Count(n, "image"), text(d.Median), text(score.Guessing))
	width := text(d.Width) + " wide"
	if d.Width == 0 {
		width = "a single value"
	}
	score.Notes = []string{fmt.Sprintf("the ranges hold for %.0f%% of the images, and are typically %s", 100*d.Coverage, width)}
	if rare := furthest(distances); len(rare) >= 3 {
		d.RareError, d.RareImages = new(mean(subset.Pick(misses, rare))), len(rare)
		score.Notes = append(score.Notes, fmt.Sprintf("on the %d values furthest from the median, the mean error is %s (the median gets %s)",
			len(rare), text(*d.RareError), text(mean(subset.Pick(distances, rare)))))
	}
	score.Details = d
	return score
}

// Parts implements task.Itemiser.
func (s *scorer) Parts(times []int) map[string]task.Part {
	var all task.Part
	for i, p := range s.predictions {
		all.Value, all.Count = all.Value+float64(float64(times[i])*math.Abs(p.Value-s.truths[i])), all.Count+times[i]
	}
	if all.Count == 0 {
		return nil
	}
	all.Value /= float64(all.Count)
	return map[string]task.Part{"": all}
}

// furthest returns the indices of the largest tenth of some distances. Equal ones are taken together, or not at all.
func furthest(distances []float64) []int {
	limit := slices.Sorted(slices.Values(distances))[len(distances)-1-len(distances)/10]
	return subset.Where(len(distances), func(i int) bool { return distances[i] > limit })
}

func mean(values []float64) (sum float64) {
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

// margin is half the 95% interval of a mean. The second term brings the normal quantile close to Student's.
func margin(values []float64) float64 {
	m, squares, freedom := mean(values), 0.0, float64(max(1, len(values)-1))
	for _, v := range values {
		squares += (v - m) * (v - m)
	}
	return (1.96 + 3/freedom) * math.Sqrt(squares/freedom/float64(len(values)))
}
