package confidence

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
)

// Point is the operating point of one answer: the recall that it promises, and what that costs.
type Point struct {
	Name   string  `json:"name"`
	Recall float64 `json:"min_recall"`

	// FalseAlarms is the share of the other held-out images that get the answer too, or else the false boxes PerImage. It is nil without such images.
	FalseAlarms *float64 `json:"false_alarms,omitempty"`
	Others      int      `json:"others,omitempty"` // how many of them it rests on
	PerImage    bool     `json:"per_image,omitempty"`
	Other       string   `json:"other,omitempty"` // the class of those images, if there is only one

	Examples int `json:"examples"`         // that were held out, and call for the answer
	Needed   int `json:"needed,omitempty"` // examples that could show the recall themselves, if these are too few
}

func (c Curve) point(recall, threshold float64) Point {
	p := Point{Name: c.Name, Recall: recall, PerImage: c.PerImage != nil, Examples: c.Examples()}
	if !p.PerImage {
		p.Others = len(c.Negative)
	}
	if p.PerImage || p.Others > 0 {
		p.FalseAlarms = new(c.FalseAlarms(threshold))
	}
	if needed := c.needed(recall); p.Examples < needed {
		p.Needed = needed
	}
	return p
}

// Text says what the recall costs.
func (p Point) Text() string {
	name := plain.Text(p.Name)
	text := fmt.Sprintf("to catch %s of %s, expect ", Percent(p.Recall), name)
	switch others := plain.Text(cmp.Or(p.Other, "the other images")); {
	case p.FalseAlarms == nil:
		text += "an unknown share of " + others + " to be flagged, since none was held out"
	case p.PerImage:
		text += strconv.FormatFloat(math.Round(100**p.FalseAlarms)/100, 'f', -1, 64) + " false boxes per image"
	case *p.FalseAlarms < 0.01: // The next image may be the first that is flagged.
		text += fmt.Sprintf("under %.0f%% of %s to be flagged", math.Ceil(100/float64(cmp.Or(p.Others, 100))), others)
	default:
		text += fmt.Sprintf("%.0f%% of %s to be flagged", 100**p.FalseAlarms, others)
	}
	if p.Needed > 0 {
		text += fmt.Sprintf("; that has a wide margin, since %s of %s were held out, and it takes about %d to measure this recall",
			plural.Count(p.Examples, "image"), name, p.Needed)
	}
	return text
}

// Percent writes a recall with all of its digits.
func Percent(recall float64) string { return strconv.FormatFloat(100*recall, 'g', 8, 64) + "%" }

// ErrNoScores says that a record has neither rows nor curves. Test for it with errors.Is.
var ErrNoScores = errors.New("the model has no scores of held-out images")

// Thresholds returns the scores from which tags or boxes count, so that they have some recalls. The others keep their usual ones.
// The record may be nil.
func (r *Record) Thresholds(names []string, usual []float64, wanted Recalls) (thresholds []float64, points []Point, err error) {
	if r == nil || len(r.Curves) != len(names) {
		return nil, nil, ErrNoScores
	}
	thresholds = slices.Clone(usual)
	for _, name := range wanted.Names() {
		k := slices.Index(names, name)
		c := r.Curves[k]
		c.Name = name // An export may have renamed it.
		threshold, err := c.threshold(wanted[name], Logit(usual[k]))
		if err != nil {
			return nil, nil, err
		}
		if threshold != Logit(usual[k]) {
			thresholds[k] = Sigmoid(threshold)
		}
		points = append(points, c.point(wanted[name], threshold))
	}
	return thresholds, points, nil
}

// ClassCurve returns the curve of one of the classes, whose rivals have some offsets. gap is the student's lead under which a cascade's teacher answers.
func (r *Record) ClassCurve(names []string, class int, offsets []float64, gap float64) Curve {
	var positive []Example
	var negative []float64
	for _, row := range r.Rows {
		switch score := row.score(class, offsets, gap); {
		case row.Label != class:
			negative = append(negative, score)
		case row.Group == 0:
			positive = append(positive, Example{Score: score})
		default:
			positive = append(positive, Example{score, strconv.Itoa(row.Group)})
		}
	}
	return NewCurve(names[class], positive, negative)
}

// Offsets returns what must be added to the logits of classes, so that some of them have their recalls. The record may be nil, and gap is as in ClassCurve.
//
// Each class gets the offset that it needs against the others. That takes images from those, so the classes then raise their offsets in turn, until all
// are content. If they go on outbidding each other, the recalls cannot hold together.
func (r *Record) Offsets(names []string, wanted Recalls, gap float64) (offsets []float64, points []Point, err error) {
	const rounds = 100
	if r == nil || len(r.Rows) == 0 {
		return nil, nil, ErrNoScores
	}
	offsets = make([]float64, len(names))
	for round := range rounds {
		points = nil
		content, mayYield := true, round == 0 && len(wanted) < len(names) // Only a class without a recall gains if another yields.
		for _, name := range wanted.Names() {
			k := slices.Index(names, name)
			c := r.ClassCurve(names, k, offsets, gap)
			threshold, err := c.threshold(wanted[name], 0)
			if err != nil {
				return nil, nil, err
			}
			if offset := float64(rounded(-threshold)); offset > offsets[k] || mayYield && offset < 0 {
				offsets[k], content = offset, false
			}
			if points = append(points, c.point(wanted[name], -offsets[k])); len(names) == 2 {
				points[len(points)-1].Other = names[1-k]
			}
		}
		if content && slices.Max(offsets) < farthest/2 {
			return offsets, points, nil
		}
	}
	return nil, nil, fmt.Errorf("the recalls %s cannot hold together, since these classes are taken for each other; lower one of them, or train a better model",
		plain.Text(wanted.String()))
}

// Moved returns the record of a classifier whose logits get some offsets after the temperature. They become part of the Bias, and no prior is left to choose.
// The record may be nil, and gap is as in ClassCurve.
func (r *Record) Moved(offsets []float64, gap float64) *Record {
	r = cmp.Or(r, &Record{})
	moved := &Record{Temperature: r.Temperature, Effect: r.Effect, MinRecall: r.MinRecall}
	for _, offset := range offsets {
		moved.Bias = append(moved.Bias, offset*cmp.Or(r.Temperature, 1))
	}
	Shift(moved.Bias, r)
	for _, row := range r.Rows {
		row = row.moved(offsets)
		moved.Rows = append(moved.Rows, row)
		moved.Add(row.answer(gap))
	}
	return moved
}

// Inherited returns the record, which may be nil, for weights that have gone on to learn its images. These change too many answers to keep a recall.
func (r *Record) Inherited() *Record {
	if r == nil {
		return nil
	}
	inherited := *r
	inherited.Rows, inherited.Curves = nil, nil
	return &inherited
}

// Renamed returns the record, which may be nil, after some classes have been given other names.
func (r *Record) Renamed(before, after []string) *Record {
	if r == nil || r.MinRecall == nil {
		return r
	}
	renamed := *r
	renamed.MinRecall = Recalls{}
	for k, name := range before {
		if recall, has := r.MinRecall[name]; has {
			renamed.MinRecall[after[k]] = recall
		}
	}
	return &renamed
}
