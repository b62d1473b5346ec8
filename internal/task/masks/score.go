package masks

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// NewScorer measures the mean intersection over union (mIoU), as for Pascal VOC and Cityscapes: the labelled pixels of all images are counted together,
// and the mean is over the classes that the labels or the predictions have there.
func (Task) NewScorer() task.Scorer { return newScorer() }

func newScorer() *scorer { return &scorer{others: map[string]bool{}} }

// ClassScore is how well one class is predicted. It is the type of Score.Details' elements.
type ClassScore struct {
	Class string  `json:"class"`
	IoU   float64 `json:"iou"`
	Area  float64 `json:"area"` // its share of the labelled pixels
}

type scorer struct {
	names  []string
	images [][]tally // by class
	scored []bool    // for each labelled image, whether it is among those
	groups confidence.Groups
	others map[string]bool // classes of the labels that have no logit
}

// tally counts the pixels of a class.
type tally struct{ labelled, predicted, both int64 }

func (t tally) iou() float64 { return float64(t.both) / float64(t.labelled+t.predicted-t.both) }

// Add compares at the size of the label.
func (s *scorer) Add(prediction task.Prediction, truth task.Truth) error {
	if truth.Target == "" {
		return nil
	}
	label, err := target.DecodeMask(truth.Target)
	if err != nil {
		return err
	}
	p := prediction.(Prediction).Mask
	if p.Width != label.Width || p.Height != label.Height {
		p = p.Resized(label.Width, label.Height)
	}
	for k, name := range label.Classes {
		if !slices.Contains(p.Classes, name) && slices.Contains(label.Pixels, uint8(k)) {
			s.others[name] = true
		}
	}
	tallies := make([]tally, len(p.Classes))
	label = label.As(p.Classes)
	ground, hidden := unsought(label)
	for i, k := range label.Pixels {
		if k == target.Unknown || int(k) == ground && slices.Contains(hidden, int(p.Pixels[i])) {
			continue
		}
		tallies[k].labelled++
		tallies[p.Pixels[i]].predicted++
		if k == p.Pixels[i] {
			tallies[k].both++
		}
	}
	known := slices.ContainsFunc(tallies, func(t tally) bool { return t.labelled > 0 })
	if s.scored = append(s.scored, known); known {
		s.names, s.images = p.Classes, append(s.images, tallies)
		s.groups.Add(truth.Group, meanIoU(tallies))
	}
	return nil
}

// total adds up the images, each some number of times.
func (s *scorer) total(times []int) []tally {
	sums := make([]tally, len(s.names))
	for i, tallies := range s.images {
		n := int64(times[i])
		for k, t := range tallies {
			sums[k] = tally{sums[k].labelled + n*t.labelled, sums[k].predicted + n*t.predicted, sums[k].both + n*t.both}
		}
	}
	return sums
}

// Parts implements task.Itemiser.
func (s *scorer) Parts(times []int) map[string]task.Part {
	times = subset.Pick(times, subset.Where(len(times), func(i int) bool { return s.scored[i] }))
	parts := map[string]task.Part{}
	for k, t := range s.total(times) {
		images := 0
		for i, tallies := range s.images {
			images += times[i] * int(min(1, tallies[k].labelled))
		}
		if images > 0 {
			parts[s.names[k]] = task.Part{Value: t.iou(), Count: images}
		}
	}
	return parts
}

func meanIoU(tallies []tally) float64 {
	var sum, classes float64
	for _, t := range tallies {
		if t != (tally{}) {
			sum, classes = sum+t.iou(), classes+1
		}
	}
	return sum / classes
}

func (s *scorer) Score() task.Score {
	const listed = 12
	score, others := task.Score{Name: "mIoU", Perfect: 1, Images: len(s.images)}, task.Some(slices.Sorted(maps.Keys(s.others)), listed)
	if score.Images == 0 {
		score.Text = "mIoU: not measured, because no pixel is labelled with a class that the model knows"
		if others != "" {
			score.Text += "; the labels have " + others
		}
		return score
	}
	total := s.total(slices.Repeat([]int{1}, score.Images))
	var pixels, commonest, present int64
	for _, t := range total {
		pixels, commonest, present = pixels+t.labelled, max(commonest, t.labelled), present+min(1, t.labelled)
	}
	var classes []ClassScore
	for k, t := range total {
		if t != (tally{}) {
			classes = append(classes, ClassScore{s.names[k], t.iou(), float64(t.labelled) / float64(pixels)})
		}
	}
	score.Value, score.Guessing, score.Details = meanIoU(total), float64(commonest)/float64(pixels*present), classes
	score.SetMargin(task.Bootstrap(score.Images, func(times []int) float64 { return meanIoU(s.total(times)) }), &s.groups)
	score.Figure = fmt.Sprintf("mIoU %.1f%%", 100*score.Value)
	score.Text = fmt.Sprintf("mIoU: %s on %s with %s; guessing gets %.1f%%",
		task.Percent(score), plural.Count(score.Images, "image"), plural.Count(len(classes), "class"), 100*score.Guessing)
	var each []string
	for _, c := range slices.SortedStableFunc(slices.Values(classes), func(a, b ClassScore) int { return cmp.Compare(a.IoU, b.IoU) }) {
		each = append(each, fmt.Sprintf("%s %.1f%%", c.Class, 100*c.IoU))
	}
	score.Notes = []string{"IoU, weakest class first: " + task.Some(each, listed)}
	if others != "" {
		score.Notes = append(score.Notes, "not measured, because the model does not know them: "+others)
	}
	return score
}
