package review

import (
	"context"
	"math"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"pupil/internal/kernel"
)

// space holds the images as unit vectors from their mean. Cosines of raw features are near 1 wherever all images share a background;
// centred ones mean about the same in every collection.
type space struct {
	images   []Picture
	classes  int
	omitted  int
	threads  int
	semantic bool // the vectors are a network's features, not pixels

	width      int
	vectors    []float32 // [images, width]
	lengths    []float32 // before they were scaled to 1
	neighbours []nearest
}

func newSpace(set Set, threads int) *space {
	s := &space{images: set.Images, classes: set.Classes, omitted: max(0, set.Omitted), threads: threads, semantic: set.Features != nil, vectors: set.Features}
	if !s.semantic {
		s.vectors = make([]float32, 0, len(set.Images)*fineGrid*fineGrid)
		for _, p := range set.Images {
			s.vectors = append(s.vectors, p.Pixels.vector()...)
		}
	}
	s.width = len(s.vectors) / len(s.images)
	mean := s.mean(upTo(len(s.images)))
	for row := range slices.Chunk(s.vectors, s.width) {
		for j, m := range mean {
			row[j] -= m
		}
		s.lengths = append(s.lengths, normalise(row))
	}
	return s
}

func (s *space) row(i int) []float32 { return s.vectors[i*s.width:][:s.width] }

// rows appends the vectors of some images to a matrix.
func (s *space) rows(to []float32, images []int) []float32 {
	to = slices.Grow(to, len(images)*s.width)
	for _, i := range images {
		to = append(to, s.row(i)...)
	}
	return to
}

func (s *space) mean(images []int) []float32 {
	sum, mean := make([]float64, s.width), make([]float32, s.width)
	for _, i := range images {
		for j, v := range s.row(i) {
			sum[j] += float64(v)
		}
	}
	for j, v := range sum {
		mean[j] = float32(v / float64(max(1, len(images))))
	}
	return mean
}

func (s *space) cosine(a, b int) float32 { return dot(s.row(a), s.row(b)) }

// products returns the products [a's rows, b's rows] of the rows of two matrices, in room if that is large enough.
func (s *space) products(room, a, b []float32, ws *kernel.Workspace) []float32 {
	m, n := len(a)/s.width, len(b)/s.width
	room = slices.Grow(room[:0], m*n)[:m*n]
	kernel.Gemm(false, true, m, n, s.width, a, s.width, b, s.width, false, room, n, ws)
	return room
}

// byClass lists the images of each class, and last those without a label.
func (s *space) byClass() [][]int {
	members := make([][]int, s.classes+1)
	for i, p := range s.images {
		members[s.class(p)] = append(members[s.class(p)], i)
	}
	return members
}

// class is an image's index in byClass.
func (s *space) class(p Picture) int {
	if p.Label < 0 {
		return s.classes
	}
	return p.Label
}

// scratch is the memory of one thread.
type scratch struct {
	kernel.Workspace
	rows, products []float32
}

// parallel calls work for each number below n, on the space's threads.
func (s *space) parallel(ctx context.Context, n int, work func(i int, mine *scratch)) error {
	var group errgroup.Group
	var taken atomic.Int64
	for range min(s.threads, n) {
		group.Go(func() error {
			mine := new(scratch)
			for i := int(taken.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(taken.Add(1)) - 1 {
				work(i, mine)
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

func dot(a, b []float32) (sum float32) {
	b = b[:len(a)]
	for j, v := range a {
		sum += v * b[j]
	}
	return sum
}

// normalise scales a vector to length 1, unless it is zero, and returns the length that it had.
func normalise(v []float32) float32 {
	length := float32(math.Sqrt(float64(dot(v, v))))
	if length > 1e-15 {
		for j := range v {
			v[j] /= length
		}
	}
	return length
}

// upTo lists the numbers below n.
func upTo(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}

// spread picks up to n elements at equal distances.
func spread(all []int, n int) []int {
	some := make([]int, min(len(all), n))
	for i := range some {
		some[i] = all[i*len(all)/len(some)]
	}
	return some
}

func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[len(values)/2]
}
