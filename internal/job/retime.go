package job

import (
	"math"
	"slices"
)

// Retime changes a job's length part of the way through: once After[i] steps are done, the job has Steps[i] in all.
type Retime struct {
	After []float64 `yaml:"after" json:"after,omitempty"`
	Steps []float64 `yaml:"steps" json:"steps,omitempty"`
}

// Retimed returns the job with only its first n changes of length.
func (s *Spec) Retimed(n int) *Spec {
	earlier := *s
	if earlier.Retime = (Retime{}); n > 0 {
		earlier.Retime = Retime{slices.Clip(s.Retime.After[:n]), slices.Clip(s.Retime.Steps[:n])}
	}
	return &earlier
}

// WithLength returns the job with one more change of length: once some steps are done, it has so many in all.
func (s *Spec) WithLength(after, steps int) *Spec {
	later := *s
	later.Retime = Retime{append(slices.Clip(s.Retime.After), float64(after)), append(slices.Clip(s.Retime.Steps), float64(steps))}
	return &later
}

// Follows reports whether the job is an earlier one with further changes of length.
func (s *Spec) Follows(earlier *Spec) bool {
	n := len(earlier.Retime.After)
	return n < min(len(s.Retime.After), len(s.Retime.Steps)) && s.Retimed(n).Digest() == earlier.Digest()
}

// Continues reports whether the job can go on from a checkpoint of the job with some digest. It can if the two differ only by changes of length
// that come later.
func (s *Spec) Continues(digest string, step int) bool {
	for n := min(len(s.Retime.After), len(s.Retime.Steps)) - 1; n >= 0 && s.Retime.After[n] >= float64(step); n-- {
		if s.Retimed(n).Digest() == digest {
			return true
		}
	}
	return s.Digest() == digest
}

func (d *decoder) checkRetime(s *Spec) {
	const most = 100 // changes
	r := s.Retime
	switch {
	case !d.ok("retime.after", "retime.steps", "plateau.patience"):
	case len(r.After) != len(r.Steps):
		d.fault("retime.steps", "has %s, but retime.after has %d; give one length for each change", count(len(r.Steps), "value"), len(r.After))
	case len(r.After) > most:
		d.fault("retime.after", "has %d values; the limit is %d", len(r.After), most)
	case len(r.After) > 0 && s.Plateau.Patience > 0:
		d.fault("retime.after", "cannot be combined with plateau; use cooldown instead")
	default:
		for i, after := range r.After {
			if after != math.Trunc(after) || i > 0 && after <= r.After[i-1] {
				d.fault("retime.after", "is %v; use integers in increasing order", r.After)
				return
			}
			if steps := r.Steps[i]; steps != math.Trunc(steps) || steps <= after {
				d.fault("retime.steps", "has %v for the change after step %v; use an integer above that", steps, after)
				return
			}
		}
	}
}
