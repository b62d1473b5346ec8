// Package neighbour finds the nearest neighbours of unit vectors by cosine. Results do not depend on the number of threads.
package neighbour

import (
	"context"
	"slices"
	"sync"

	"pupil/internal/base/parallel"
	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Neighbour is a row near another one.
type Neighbour struct {
	Index  int32
	Cosine float32
}

// List holds as many neighbours as its capacity allows, the nearest first. Ties go to the one that was found first.
type List []Neighbour

// offer adds the candidates that are near enough, except self.
func (l List) offer(candidates []int, cosines []float32, self int) List {
	for j, cosine := range cosines {
		if len(l) == cap(l) && cosine <= l[len(l)-1].Cosine || candidates[j] == self {
			continue
		}
		at, n := len(l), Neighbour{int32(candidates[j]), cosine}
		for at > 0 && l[at-1].Cosine < cosine {
			at--
		}
		known := at > 0 && l[at-1].Cosine == cosine && slices.Contains(l, n) // a pair has the same cosine in every leaf
		if at < cap(l) && !known {
			l = slices.Insert(l[:min(len(l), cap(l)-1)], at, n)
		}
	}
	return l
}

// Search calls visit with each query's exact k nearest rows of a matrix, concurrently if there are several threads.
func Search(queries vector.Rows, among []float32, k, threads int, visit func(query int, nearest List)) {
	all := subset.All(len(among) / max(1, queries.Width))
	queries.Products(among, threads, func(i int, cosines []float32) { visit(i, make(List, 0, k).offer(all, cosines, -1)) })
}

const (
	mostExact = 4096 // rows of which Graph compares all pairs
	trees     = 6
	leafSize  = 1024
)

// Graph returns each row's k nearest other rows. For many rows it is approximate: as in Annoy, random trees split the rows into leaves, and only rows
// that share a leaf are compared. Any thread may tell advance, which may be nil, what share of the work it has just done.
func Graph(ctx context.Context, rows vector.Rows, k, threads int, advance func(share float64)) ([]List, error) {
	passes := 1 // in which each row is in one leaf
	if rows.Len > mostExact {
		passes = 2 * trees
	}
	done := func(leaf []int) {
		if advance != nil && rows.Len > 0 {
			advance(float64(len(leaf)) / float64(passes*rows.Len))
		}
	}
	lists := make([]List, rows.Len)
	for i := range lists {
		lists[i] = make(List, 0, k)
	}
	forest := [][][]int{{subset.All(rows.Len)}}
	if rows.Len > mostExact {
		forest = make([][][]int, trees)
		err := parallel.ForContext(ctx, trees, threads, func(tree int) {
			forest[tree] = split(rows, subset.All(rows.Len), random.New(random.PurposeReview, uint64(tree)), done)
		})
		if err != nil {
			return nil, err
		}
	}
	buffers := sync.Pool{New: func() any { return new([]float32) }}
	for _, leaves := range forest { // a tree's leaves are disjoint, so no two threads write the same list
		err := parallel.ForContext(ctx, len(leaves), threads, func(l int) {
			leaf, matrix := leaves[l], buffers.Get().(*[]float32)
			defer buffers.Put(matrix)
			*matrix = rows.Pick(leaf).Copy(*matrix)
			vector.Flat(*matrix, rows.Width).Products(*matrix, 1, func(at int, cosines []float32) {
				i := leaf[at]
				lists[i] = lists[i].offer(leaf, cosines, i)
			})
			done(leaf)
		})
		if err != nil {
			return nil, err
		}
	}
	return lists, nil
}

// split halves the indices along the main axis of a random sample until the parts fit a leaf. It reorders them, and calls done with each leaf.
func split(rows vector.Rows, indices []int, r *random.Stream, done func(leaf []int)) (leaves [][]int) {
	if len(indices) <= leafSize {
		done(indices)
		return [][]int{indices}
	}
	sample := make([]int, 64)
	for i := range sample {
		sample[i] = indices[r.IntN(len(indices))]
	}
	axis, along := rows.Pick(sample).Axis(), make([]float32, len(indices))
	for i, row := range rows.Pick(indices).All {
		along[i] = vector.Dot32(row, axis)
	}
	copy(indices, subset.Pick(indices, subset.Order(along)))
	half := len(indices) / 2
	return append(split(rows, indices[:half], r, done), split(rows, indices[half:], r, done)...)
}
