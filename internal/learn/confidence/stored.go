package confidence

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// metadataKey names the record in a head's file or an exported one.
const metadataKey = "pupil.confidence"

// Check validates a record that was read.
func (r *Record) Check() error {
	if r.Temperature != 0 && (r.Temperature < coldest || r.Temperature > hottest) {
		return fmt.Errorf("the temperature is %v; it must be %v to %v", r.Temperature, coldest, hottest)
	}
	confidences, shifts := slices.Concat(r.Right, r.Wrong), slices.Clone(r.Bias)
	for _, p := range r.Priors {
		confidences, shifts = slices.Concat(confidences, p.Right, p.Wrong), append(shifts, p.Offsets...)
	}
	if slices.ContainsFunc(confidences, func(c float64) bool { return c < 0 || c > 1 }) {
		return errors.New("a confidence is not between 0 and 1")
	}
	if slices.ContainsFunc(shifts, func(v float64) bool { return max(v, -v) > farthest }) {
		return fmt.Errorf("a bias or a prior moves a logit by more than %d", farthest)
	}
	for _, c := range r.Curves {
		if !slices.IsSorted(c.Positive) || !slices.IsSorted(c.Negative) || c.Missed < 0 || c.Missed > mostScores || c.Effect > mostScores {
			return fmt.Errorf("the curve of %.80q is damaged", c.Name)
		}
	}
	return r.MinRecall.Check()
}

// farthest bounds what a record adds to a logit.
const farthest = 1000

// Fits refuses a record, which may be nil, whose bias, priors or rows are for another number of classes.
func (r *Record) Fits(classes int) error {
	bare := r.Unmeasured()
	for _, p := range append(bare.Priors, Prior{Offsets: bare.Bias}) {
		if n := len(p.Offsets); n > 0 && n != classes {
			return fmt.Errorf("its bias or one of its priors has %d values, for %d classes", n, classes)
		}
	}
	if r != nil && slices.ContainsFunc(r.Rows, func(row Row) bool { return classes < 2 || !row.fits(classes) }) {
		return fmt.Errorf("one of its rows is not for %d classes", classes)
	}
	return nil
}

// Folded is the record of weights that have taken in its bias and its temperature.
func (r *Record) Folded() *Record {
	folded := *r
	folded.Temperature, folded.Bias = 0, nil
	return &folded
}

// Put adds a record, unless it is nil, to the metadata of such weights.
func (r *Record) Put(metadata map[string]string) {
	if r != nil {
		text, _ := json.Marshal(r.Folded()) // its numbers are finite
		metadata[metadataKey] = string(text)
	}
}

// Get reads what Put wrote, if anything.
func Get(metadata map[string]string) (*Record, error) {
	text, ok := metadata[metadataKey]
	if !ok {
		return nil, nil
	}
	var r Record
	if err := errors.Join(json.Unmarshal([]byte(text), &r), r.Check()); err != nil {
		return nil, fmt.Errorf("%s: %w", metadataKey, err)
	}
	return r.Folded(), nil
}
