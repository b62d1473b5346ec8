// Package viewset defines the views that a teacher sees before the first step of a job with views.stored, and the student's views of them.
//
// Each image has views.repeat views. The first is the plain image, to which the teacher's head is fitted. The others are drawn by views.teacher, and with
// views.mix every second one is blended with another training image.
//
// A view depends only on the content of its images and on its number. So its stored features also serve a job with another seed, another student, more
// views or a few more images.
package viewset

import (
	"cmp"
	"context"
	"slices"

	"pupil/augment"
	"pupil/internal/base/random"
)

// Most is the number of views that a job may have. Their index takes each worker about 50 bytes a view.
const Most = 4_000_000

// Reader returns the teacher's features of some views, and the logits of its head if it has one. Lanes call it concurrently.
type Reader func(ctx context.Context, views []View) (features, logits []float32, err error)

// Set is the views of a job's images. It is safe for concurrent use.
type Set struct {
	views    *augment.Views
	sums     []uint64
	repeat   int
	interval int // see Every
	mix      float64
	partners [][]int32 // by a view's number and its image; nil for the numbers that are not blended
}

// New returns so many views of each image. The images are given by their checksums, and the held-out ones are numbered after those for training.
// mix is the largest share of a second image, which is never a held-out one.
func New(views *augment.Views, training, heldOut []uint64, repeat int, mix float64) *Set {
	s := &Set{views: views, sums: slices.Concat(training, heldOut), repeat: repeat, mix: mix, partners: make([][]int32, repeat)}
	for number := 2; number < repeat && mix > 0; number += 2 {
		s.partners[number] = s.pair(number, len(training))
	}
	return s
}

// pair shuffles the training images into a ring by their checksums, and gives each image the next one in it. As in consistent hashing, adding an image
// changes only one other's partner.
func (s *Set) pair(number, training int) []int32 {
	places, ring := make([]uint64, len(s.sums)), make([]int32, training)
	for image := range places {
		places[image] = s.stream(image, number, drawPlace).Uint64()
	}
	for image := range ring {
		ring[image] = int32(image)
	}
	slices.SortStableFunc(ring, func(a, b int32) int { return cmp.Compare(places[a], places[b]) })
	partners := make([]int32, len(places))
	for image, place := range places {
		next, _ := slices.BinarySearchFunc(ring, place+1, func(other int32, place uint64) int { return cmp.Compare(places[other], place) })
		partners[image] = ring[next%training]
	}
	return partners
}

// What is drawn for a view, besides its augmentation.
const (
	drawPlace uint64 = iota
	drawShare
	drawKey
)

func (s *Set) stream(image, number int, what uint64) *random.Stream {
	return random.New(random.PurposeStoredView, s.sums[image], uint64(number), what)
}

// View is one of an image's views.
type View struct {
	Image, Number int
	Partner       int     // the image that is blended in, if Share is above 0
	Share         float64 // of the partner
}

// Plain reports whether the teacher sees the image without augmentation.
func (v View) Plain() bool { return v.Number == 0 }

func (s *Set) view(image, number int) View {
	v := View{Image: image, Number: number, Partner: image}
	if partners := s.partners[number]; partners != nil {
		v.Partner, v.Share = int(partners[image]), s.stream(image, number, drawShare).Uniform(s.mix/2, s.mix)
	}
	return v
}

// At returns the view of an image that an epoch trains on. The images start at different views, so that a batch has all kinds.
func (s *Set) At(image, epoch int) View {
	turn := image + epoch
	if s.interval == 0 || 1+epoch/s.interval >= s.repeat {
		return s.view(image, turn%s.repeat)
	}
	newest := 1 + epoch/s.interval
	if turn%2 == 0 { // so that late views are learned nearly as often as early ones
		return s.view(image, newest)
	}
	return s.view(image, turn/2%newest)
}

// Every returns the set for a job that starts with two views of each image, and gets another every so many epochs. With 0 it starts with all.
func (s *Set) Every(epochs int) *Set {
	gradual := *s
	gradual.interval = epochs
	return &gradual
}

// Initial is the number of the views in Range that the teacher sees before the first step.
func (s *Set) Initial() int {
	if s.interval > 0 {
		return min(s.Count(), len(s.sums))
	}
	return s.Count()
}

// Count is the number of views that are not Plain.
func (s *Set) Count() int { return len(s.sums) * (s.repeat - 1) }

// Range lists some of the views that are not Plain, in a fixed order. The bounds may lie outside 0 and Count.
func (s *Set) Range(from, to int) (views []View) {
	for i := max(0, from); i < min(to, s.Count()); i++ {
		views = append(views, s.view(i%len(s.sums), 1+i/len(s.sums)))
	}
	return views
}

// Key identifies a view's pixels among those of one pipeline.
func (s *Set) Key(v View) uint64 {
	return random.New(random.PurposeStoredView, s.sums[v.Image], uint64(v.Number), drawKey, s.sums[v.Partner], uint64(v.Share*(1<<53))).Uint64()
}
