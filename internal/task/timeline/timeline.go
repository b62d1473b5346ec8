// Package timeline sums up the predictions for a video's frames: what was seen when, and one answer for the whole clip.
//
// It never averages over frames, since what matters may be in view for only a moment. Its memory does not grow with the video's length.
package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/task"
)

// Merger is a Prediction that can have several labels.
type Merger interface {
	// Merge returns a prediction with the most that either frame has of each label. It changes neither.
	Merge(other task.Prediction) task.Prediction
}

// Timeline is what a clip has shown so far. Times are in seconds.
type Timeline struct {
	Frames  int         `json:"frames"`
	Dropped int         `json:"dropped,omitempty"` // frames of a stream for which there was no time
	End     float64     `json:"end"`               // of the last frame
	Seen    []*Sighting `json:"seen"`              // in order of appearance
	Fault   string      `json:"fault,omitempty"`   // why frames may be missing

	merged task.Prediction
}

// Sighting says when one label was seen.
type Sighting struct {
	Label      string       `json:"label"`
	None       bool         `json:"none,omitempty"` // in frames that are unlike the training images
	Frames     int          `json:"frames"`
	Spans      [][2]float64 `json:"spans"`      // the first and last of consecutive frames
	Best       float64      `json:"best"`       // the most confident frame
	Confidence float64      `json:"confidence"` // in that frame

	prediction task.Prediction // for that frame, unless it is a Merger
	evidence   float64         // the sum of all confidences
	last       int             // Timeline.Frames at the last one
}

// mostSpans limits those of a label. The last one then takes in all that follow.
const mostSpans = 1000

// New returns a timeline without frames.
func New() *Timeline { return &Timeline{Seen: []*Sighting{}} }

// Add counts the next frame.
func (t *Timeline) Add(time float64, p task.Prediction) {
	t.Frames, t.End = t.Frames+1, time
	var found task.Findings
	if sortable, ok := p.(task.Sortable); ok {
		found = sortable.Labels()
	}
	merger, merges := p.(Merger)
	if t.merged = cmp.Or(t.merged, p); merges {
		t.merged, p = merger.Merge(t.merged), nil
	}
	for _, label := range found.Labels {
		s := t.sighting(label.Name, found.None)
		if s.Frames == 0 || s.last < t.Frames-1 && len(s.Spans) < mostSpans {
			s.Spans = append(s.Spans, [2]float64{time})
		}
		s.Spans[len(s.Spans)-1][1] = time
		if s.Frames == 0 || label.Confidence > s.Confidence {
			s.Best, s.Confidence, s.prediction = time, label.Confidence, p
		}
		s.Frames, s.evidence, s.last = s.Frames+1, s.evidence+label.Confidence, t.Frames
	}
}

func (t *Timeline) sighting(label string, none bool) *Sighting {
	at := slices.IndexFunc(t.Seen, func(s *Sighting) bool { return s.Label == label && s.None == none })
	if at < 0 {
		at, t.Seen = len(t.Seen), append(t.Seen, &Sighting{Label: label, None: none})
	}
	return t.Seen[at]
}

// Background returns the classes whose names say that there is nothing to see.
func Background(classes []string) []string {
	return slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return !classname.MeansEmpty(class) })
}

// Prediction is the answer for the whole clip, which must have a frame. Where a frame has just one label, it is that of the best frame of the label with
// the most evidence. Background labels come last, even after frames that may show something unknown.
func (t *Timeline) Prediction(background []string) task.Prediction {
	if _, merges := t.merged.(Merger); merges || len(t.Seen) == 0 {
		return t.merged
	}
	rank := func(s *Sighting) int {
		switch empty := slices.Contains(background, s.Label); {
		case !empty && !s.None:
			return 4
		case !empty:
			return 3
		case !s.None:
			return 1
		case s.Frames > len(s.Spans): // unfamiliar in consecutive frames
			return 2
		}
		return 0
	}
	return slices.MaxFunc(t.Seen, func(a, b *Sighting) int { return cmp.Or(rank(a)-rank(b), cmp.Compare(a.evidence, b.evidence)) }).prediction
}

// Text lists the labels, each with at most so many spans.
func (t *Timeline) Text(spans int) string {
	var labels []string
	for _, s := range t.Seen {
		var times []string
		for _, span := range s.Spans[:min(spans, len(s.Spans))] {
			times = append(times, strings.Join(slices.Compact([]string{Clock(span[0]), Clock(span[1])}), "-"))
		}
		text := s.Label
		if s.None {
			text += "?"
		}
		if text += " at " + strings.Join(times, ", "); len(s.Spans) > spans {
			text += fmt.Sprintf(" and %d more", len(s.Spans)-spans)
		}
		labels = append(labels, text)
	}
	return strings.Join(labels, "; ")
}

// Clock writes a time as a player shows it: 0:04.5, or 1:02:03.
func Clock(seconds float64) string {
	n := int(100*seconds + 0.5)
	text := fmt.Sprintf("%d:%02d.%02d", n/6000%60, n/100%60, n%100)
	if hours := n / 360000; hours > 0 {
		text = fmt.Sprintf("%d:%08s", hours, text)
	}
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}
