package drift

import (
	"slices"

	"pupil/internal/kernel/vector"
)

const (
	// LeastImages is the number of different images from which a Set is judged.
	LeastImages = 30

	// Window is the number of images that a recent Set holds, and that any Set remembers to recognise a repeated one.
	Window = 200
)

// The terms of the limit for the mean cosine.
const (
	tolerance   = 0.015 // for the difference between new images and learned ones
	perLikeness = 0.12  // times the mean cosine of the images' centres, since the images of one class share more than their clusters explain
	perNoise    = 5     // times the Reference's noise, divided by the number of images
)

// repeated is the squared distance below which an image repeats another, as a share of the Reference's spread.
const repeated = 0.1

// Set gathers the images that are judged together, in constant memory. It is not safe for concurrent use.
type Set struct {
	reference *Reference
	forgets   bool
	latest    []image // up to Window, the oldest first

	count              int
	members            []int // of each cluster
	residuals, centres directions
}

type image struct {
	features, residual []float32
	square             float32 // the features' squared length
	cluster            int
}

// NewSet returns a Set that judges all images that it is given.
func (r *Reference) NewSet() *Set {
	width := len(r.mean)
	return &Set{reference: r, members: make([]int, len(r.members)), residuals: directions{sum: make([]float64, width)}, centres: directions{sum: make([]float64, width)}}
}

// NewRecentSet returns a Set that judges only the last Window images.
func (r *Reference) NewRecentSet() *Set {
	s := r.NewSet()
	s.forgets = true
	return s
}

// Add reports whether an image counts. One that nearly repeats a recent image does not, such as a blank frame or a still scene, and nor do features of
// another width.
func (s *Set) Add(features []float32) bool {
	r := s.reference
	if len(features) != len(r.mean) {
		return false
	}
	next := image{features: slices.Clone(features)}
	r.standardise(next.features)
	next.square = vector.Dot32(next.features, next.features)
	repeats := func(old image) bool {
		return old.square+next.square-2*vector.Dot32(old.features, next.features) < repeated*r.spread
	}
	if !finite(next.square) || slices.ContainsFunc(s.latest, repeats) {
		return false
	}
	next.residual, next.cluster, _ = r.residual(next.features)
	s.tally(next, 1)
	if s.latest = append(s.latest, next); len(s.latest) > Window {
		if s.forgets {
			s.tally(s.latest[0], -1)
		}
		s.latest = slices.Delete(s.latest, 0, 1)
	}
	return true
}

// tally adds an image to the sums, or with the sign -1 takes it out.
func (s *Set) tally(i image, sign int) {
	s.count += sign
	s.members[i.cluster] += sign
	s.residuals.add(i.residual, float64(sign))
	s.centres.add(s.reference.row(s.reference.units, i.cluster), float64(sign))
}

// Count is the number of images that are judged.
func (s *Set) Count() int { return s.count }

// Shift is the mean cosine of the residuals, as a multiple of its limit. Above 1, the images are from another site. It is 0 for fewer than LeastImages.
func (s *Set) Shift() float64 {
	if s.count < LeastImages {
		return 0
	}
	r, n := s.reference, float64(s.count)
	pairs := n * (n - 1)
	limit := tolerance + perLikeness*max(0, s.centres.products()/pairs) + perNoise*float64(r.noise)/n
	for c, members := range s.members { // the images of a cluster share the error of its centre
		limit += float64(members) * float64(members-1) / pairs / float64(r.members[c]+1)
	}
	return max(0, s.residuals.products()/pairs/limit)
}

// directions is a sum of vectors.
type directions struct {
	sum     []float64
	squares float64 // the sum of their squared lengths
}

func (d *directions) add(v []float32, sign float64) {
	for j, x := range v {
		d.sum[j] += sign * float64(x)
	}
	d.squares += sign * vector.Dot(v, v)
}

// products is the sum of the dot products of all ordered pairs of different vectors.
func (d *directions) products() float64 {
	total := -d.squares
	for _, x := range d.sum {
		total += x * x
	}
	return total
}
