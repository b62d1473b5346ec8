package confidence

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/subset"
)

// Row has a classifier's logits for one held-out image, after the temperature. Classes compete, so each one's curve depends on the others' thresholds,
// and has to be made from these.
type Row struct {
	Label int `json:"label"`           // the image's class
	Group int `json:"group,omitempty"` // 0: it is on its own

	Classes []int     `json:"classes,omitempty"` // of the logits, where only the label and the likeliest are kept; nil: all
	Logits  []float32 `json:"logits"`
	Teacher []float32 `json:"teacher,omitempty"` // likewise, of a cascade's teacher
}

// NewRow returns one of so many rows of a record. The teacher's logits may be nil.
func NewRow(label, group int, logits, teacher []float64, rows int) Row {
	const fewestKept = 6
	r, kept := Row{Label: label, Group: group}, subset.All(len(logits))
	if most := max(fewestKept, mostScores/rows); len(logits) > most {
		likelihood := func(k int) float64 {
			switch {
			case k == label:
				return math.Inf(1)
			case teacher != nil:
				return logits[k] + teacher[k]
			}
			return logits[k]
		}
		slices.SortStableFunc(kept, func(a, b int) int { return cmp.Compare(likelihood(b), likelihood(a)) })
		kept, r.Classes = kept[:most], kept[:most:most]
	}
	for _, k := range kept {
		if r.Logits = append(r.Logits, rounded(logits[k])); teacher != nil {
			r.Teacher = append(r.Teacher, rounded(teacher[k]))
		}
	}
	return r
}

// class returns that of a place in the row.
func (r Row) class(place int) int {
	if r.Classes == nil {
		return place
	}
	return r.Classes[place]
}

// fits reports whether a row that was read is one for so many classes.
func (r Row) fits(classes int) bool {
	unknown := func(k int) bool { return k < 0 || k >= classes }
	kept := cmp.Or(len(r.Classes), classes)
	return !unknown(r.Label) && !slices.ContainsFunc(r.Classes, unknown) && (r.Classes == nil || len(r.Classes) > 1) &&
		len(r.Logits) == kept && (r.Teacher == nil || len(r.Teacher) == kept)
}

// moved returns the row after some offsets have been added to all logits.
func (r Row) moved(offsets []float64) Row {
	move := func(logits []float32) (moved []float32) {
		for place, z := range logits {
			moved = append(moved, rounded(float64(z)+offsets[r.class(place)]))
		}
		return moved
	}
	r.Logits, r.Teacher = move(r.Logits), move(r.Teacher)
	return r
}

// score returns how far a class is ahead of its best rival, when the rivals have some offsets. A cascade's teacher decides while the student's lead is
// within a gap.
func (r Row) score(class int, offsets []float64, gap float64) float64 {
	lead := func(logits []float32) float64 {
		own, rival := float64(slices.Min(logits[1:])), -float64(farthest) // A class that was not kept is at most as likely as the last one.
		for place, z := range logits {
			if k := r.class(place); k == class {
				own = float64(z)
			} else {
				rival = max(rival, float64(z)+offsets[k])
			}
		}
		return own - rival
	}
	student := lead(r.Logits)
	if r.Teacher == nil {
		return student
	}
	return min(max(lead(r.Teacher), student-gap), student+gap)
}

// answer returns the confidence of the row's answer, and whether that is right.
func (r Row) answer(gap float64) (confidence float64, right bool) {
	logits := r.Logits
	if sorted := slices.Sorted(slices.Values(logits)); r.Teacher != nil && float64(sorted[len(sorted)-1]-sorted[len(sorted)-2]) < gap {
		logits = r.Teacher
	}
	wide := make([]float64, len(logits))
	for place, z := range logits {
		wide[place] = float64(z)
	}
	return math.Floor(1e6/(1+odds(wide, 1))) / 1e6, r.class(slices.Index(logits, slices.Max(logits))) == r.Label
}
