package feed

import (
	"pupil/internal/base/random"
	"pupil/internal/task"
)

// mix blends the images of a batch in pairs, the first with the last and so on: each gets a share of the other, drawn from 0 to most again for each
// pair, in the teacher's view and in the student's. It is mixup (Zhang et al. 2018) with a uniform share.
func (b *Batch) mix(most float64, seed uint64) {
	if most == 0 {
		return
	}
	n := len(b.Labels)
	if b.Others == nil {
		b.Others, b.Shares = make([]int, n), make([]float64, n)
	}
	s := random.New(random.PurposeMix, seed, uint64(b.Step), uint64(b.Lane))
	for i := range (n + 1) / 2 {
		j := n - 1 - i
		share := s.Uniform(0, most)
		b.Others[i], b.Others[j] = b.Labels[j], b.Labels[i]
		b.Shares[i], b.Shares[j] = share, share
		if i == j { // the one in the middle stays as it is
			continue
		}
		blend(b.Student, n, i, j, float32(share))
		blendTargets(b.Targets, n, i, j, share)
		if b.Known == nil {
			blend(b.Teacher, n, i, j, float32(share))
		}
	}
}

// blend gives the images i and j of v, [n, values], a share of each other.
func blend(v []float32, n, i, j int, share float32) {
	size := len(v) / n
	a, b := v[i*size:][:size], v[j*size:][:size]
	for k, x := range a {
		d := float32(share * (b[k] - x))
		a[k], b[k] = x+d, b[k]-d
	}
}

// blendTargets is blend for probabilities, of which one that is unknown for either image becomes unknown for both.
func blendTargets(v []float64, n, i, j int, share float64) {
	size := len(v) / n
	a, b := v[i*size:][:size], v[j*size:][:size]
	for k, x := range a {
		if d := float64(share * (b[k] - x)); min(x, b[k]) >= 0 {
			a[k], b[k] = x+d, b[k]-d
		} else {
			a[k], b[k] = task.Unknown, task.Unknown
		}
	}
}

// blended mixes rows of values in place, with the same pairs and shares as the batch's images. There is one row for each image.
func (b *Batch) blended(rows []float32) []float32 {
	n := len(b.Samples)
	for i := range len(b.Shares) / 2 {
		blend(rows, n, i, n-1-i, float32(b.Shares[i]))
	}
	return rows
}
