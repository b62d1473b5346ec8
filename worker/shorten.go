package main

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/config"
	"pupil/worker/export"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// measured are how many pictures short numbers are calibrated and measured with, at most.
const measured = 500

// fewPictures are too few to calibrate with.
const fewPictures = 50

// shortened says what shorter numbers cost. Shares are of Pictures.
type shortened struct {
	Precision export.Precision `json:"precision"`
	Pictures  int              `json:"pictures"`
	Known     int              `json:"known,omitempty"`    // of them, those whose class is known
	Before    float64          `json:"before,omitempty"`   // share of Known that is right in float32
	After     float64          `json:"after,omitempty"`    // and with shorter numbers
	Same      float64          `json:"same,omitempty"`     // share that gets the same class as in float32
	Cosine    float64          `json:"cosine,omitempty"`   // without a classifier: of the features with those of float32, on average
	HeldOut   bool             `json:"held_out,omitempty"` // they are the held-out images of the student's run

	Refused *[2]float64 `json:"refused,omitempty"` // shares whose novelty is above 1, in float32 and with shorter numbers
}

// pixels are pictures as a file takes them.
type pixels struct {
	images  [][]byte
	labels  []int
	heldOut bool
}

// shorten chooses the numbers of the file, and measures with pictures what they cost: those that the user gives, or the held-out ones of the run.
func (e *exporting) shorten(cmd *cobra.Command, m *student.Model, c *export.Config, classes []string) (*shortened, error) {
	if c.Precision == export.Float32 {
		return nil, nil
	}
	p, err := e.pixels(cmd, m, classes)
	if err != nil {
		return nil, err
	}
	if len(p.images) == 0 {
		if c.Precision == export.Int8 {
			return nil, config.Usagef("--precision %s needs pictures to find the ranges of numbers: give a folder of them with --pictures", export.Int8)
		}
		fmt.Fprintln(cmd.ErrOrStderr(), "note: nothing says what the shorter numbers cost; --pictures FOLDER measures it")
		return nil, nil
	}
	passes := 2
	if c.Precision == export.Int8 {
		passes++
		if len(p.images) < fewPictures {
			fmt.Fprintf(cmd.ErrOrStderr(), "note: %s should be calibrated with a hundred pictures or more; here are: %d\n", export.Int8, len(p.images))
		}
	}
	meter := newMeter(cmd.ErrOrStderr(), passes*len(p.images))
	defer meter.close()
	var done atomic.Int64
	c.Progress = func() { meter.set(int(done.Add(1))) }
	long := *c
	long.Precision = export.Float32
	before, exact, err := export.ComputeFeatures(m.Network, m.State, long, p.images)
	if err != nil {
		return nil, err
	}
	if c.Precision == export.Int8 {
		if c.Ranges, err = export.Calibrate(m.Network, m.State, long, p.images); err != nil {
			return nil, err
		}
	}
	after, noisy, err := export.ComputeFeatures(m.Network, m.State, *c, p.images)
	if err != nil {
		return nil, err
	}
	s := &shortened{Precision: c.Precision, Pictures: len(p.images), HeldOut: p.heldOut}
	s.compare(before, after, p.labels, len(classes) > 0)
	if d := c.Detector; d != nil {
		c.Detector = d.Shifted(exact, noisy)
		s.Refused = &[2]float64{refused(d.Scores(exact)), refused(c.Detector.Scores(noisy))}
		if c.Detector.Limit > 1.1*d.Limit && c.Precision == export.Int8 {
			meter.notice(fmt.Sprintf("note: %s blurs the novelty, so more pictures of something else pass; --precision %s does not", export.Int8, export.Float16))
		}
	}
	if s.Before-s.After > 0.02 && c.Precision == export.Int8 {
		meter.notice(fmt.Sprintf("note: %s costs accuracy; --precision %s hardly does", export.Int8, export.Float16))
	}
	return s, nil
}

// refused is the share of some novelties that are above 1.
func refused(scores []float64) float64 {
	n := len(scores)
	return float64(len(slices.DeleteFunc(scores, func(s float64) bool { return s <= 1 }))) / float64(n)
}

func (s *shortened) compare(before, after [][]float32, labels []int, classified bool) {
	n, same := float64(s.Pictures), 0
	for i := range before {
		if !classified {
			s.Cosine += cosine(before[i], after[i]) / n
			continue
		}
		was, is := top(before[i]), top(after[i])
		if was == is {
			same++
		}
		if labels[i] >= 0 {
			s.Known++
			if was == labels[i] {
				s.Before++
			}
			if is == labels[i] {
				s.After++
			}
		}
	}
	s.Same = float64(same) / n
	if s.Known > 0 {
		s.Before, s.After = s.Before/float64(s.Known), s.After/float64(s.Known)
	}
}

func (s *shortened) String() string {
	if r := s.Refused; r != nil {
		return fmt.Sprintf("%s\nnone of these with %s: %.1f%%, with %s: %.1f%%", s.cost(), export.Float32, 100*r[0], s.Precision, 100*r[1])
	}
	return s.cost()
}

func (s *shortened) cost() string {
	kind := "pictures"
	if s.HeldOut {
		kind = "held-out images"
	}
	switch {
	case s.Known > 0:
		return fmt.Sprintf("right with %s: %.1f%%, with %s: %.1f%% (of %d %s)", export.Float32, 100*s.Before, s.Precision, 100*s.After, s.Known, kind)
	case s.Cosine != 0:
		return fmt.Sprintf("cosine of the features in %s and %s: %.4f on average (of %d %s)", export.Float32, s.Precision, s.Cosine, s.Pictures, kind)
	}
	return fmt.Sprintf("the same class with %s and %s: %.1f%% (of %d %s)", export.Float32, s.Precision, 100*s.Same, s.Pictures, kind)
}

func top(values []float32) int { return slices.Index(values, slices.Max(values)) }

func cosine(a, b []float32) float64 {
	var ab, aa, bb float64
	for i := range a {
		ab += float64(a[i]) * float64(b[i])
		aa += float64(a[i]) * float64(a[i])
		bb += float64(b[i]) * float64(b[i])
	}
	return ab / math.Sqrt(aa*bb)
}

// pixels reads pictures; there may be none.
func (e *exporting) pixels(cmd *cobra.Command, m *student.Model, classes []string) (p pixels, err error) {
	var set *images.Set
	if len(e.pictures) > 0 {
		if set, err = openImages(cmd, e.pictures); err != nil {
			return p, err
		}
	} else {
		t, err := m.Training(cmd.Context())
		if errors.Is(err, student.ErrNoTraining) || err == nil && t.Test == nil {
			return p, nil
		}
		if err != nil {
			return p, err
		}
		set, p.heldOut = images.FromDataset(t.Test, measured), true
	}
	set = set.As(classes)
	stride, number := max(1, (set.Count+measured-1)/measured), 0 // spread over all classes
	values := make([]float32, m.View().Len())
	for item, err := range set.All(cmd.Context()) {
		if err != nil {
			return p, err
		}
		if number++; (number-1)%stride != 0 {
			continue
		}
		data, err := item.Read(cmd.Context())
		if err != nil {
			return p, fmt.Errorf("read %s: %w", item.Name, err)
		}
		picture, _, err := item.Decoding.Decode(data, m.Config.Channels, m.View().Background(), augment.MaxPixels)
		if err != nil {
			return p, fmt.Errorf("%w: %s: %w", student.ErrBroken, item.Name, err)
		}
		m.View().Apply(values, picture, augment.Key{Sample: uint64(number)})
		p.images, p.labels = append(p.images, export.Pixels(values, m.Config)), append(p.labels, item.Label)
		if len(p.images) == measured {
			break
		}
	}
	return p, nil
}
