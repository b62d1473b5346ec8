// Package stored keeps the results of a network's pass over many items in a bucket, so that any number of workers can share the work.
//
// Each worker takes a [Piece] of the items and calls [Pass.Ensure]. Whoever needs the results calls [Pass.Read], which computes those that are missing or
// damaged, so no result depends on who has contributed. Results that vary in size go into tables instead; see [WriteTable].
package stored

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/internal/learn/feature"
)

// ErrUnstored says that the bucket has failed. The vectors are kept for another try.
var ErrUnstored = errors.New("store the teacher's features")

// Unstored marks an error of a bucket with ErrUnstored. nil stays nil.
func Unstored(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnstored, err)
}

// Compute hands the vectors of some items to add, one at a time, and stops at add's first error. It leaves out broken items.
type Compute[T any] func(ctx context.Context, items []T, add Add[T]) error

// Add takes the vector of an item.
type Add[T any] func(T, []float32) error

// Pass has a vector for each item, such as an image or a view. It is for one goroutine.
type Pass[T any] struct {
	*feature.Store                // whose name holds all that the vectors depend on besides their item
	Key            func(T) uint64 // identifies an item by its content
	Compute        Compute[T]

	// Given has the vectors of some items, which are neither computed nor stored, and so never reach another job. It may be nil.
	Given Rows
}

// Rows are features that were computed elsewhere, such as those of a featurefile.Teacher. They are found by the dataset.Key of their images.
type Rows interface {
	Has(key uint64) bool
	Features(keys ...uint64) ([]float32, error)
}

func (p *Pass[T]) given(key uint64) bool { return p.Given != nil && p.Given.Has(key) }

// Piece returns the nth piece of a size. A piece beyond the last is empty.
func Piece[T any](items []T, n, size int) []T {
	return items[min(len(items), n*size):min(len(items), (n+1)*size)]
}

// Has reports whether an item's vector is given, was added, or was in the bucket at the last Refresh.
func (p *Pass[T]) Has(item T) bool { return p.given(p.Key(item)) || p.Store.Has(p.Key(item)) }

// Missing returns the items that no worker has stored.
func (p *Pass[T]) Missing(ctx context.Context, items []T) ([]T, error) {
	missing := slices.DeleteFunc(slices.Clone(items), p.Has)
	if len(missing) == 0 {
		return nil, nil
	}
	err := p.Refresh(ctx)
	return slices.DeleteFunc(missing, p.Has), Unstored(err)
}

// Ensure computes and stores the vectors that are missing.
func (p *Pass[T]) Ensure(ctx context.Context, items []T) error {
	missing, err := p.Missing(ctx, items)
	if err != nil {
		return err
	}
	return p.Fill(ctx, missing, p.Compute)
}

// Fill stores the vectors that compute gives for some items. After an error, or when ctx ends, it still stores those that it has.
func (p *Pass[T]) Fill(ctx context.Context, items []T, compute Compute[T]) (err error) {
	if len(items) > 0 {
		err = compute(ctx, items, p.adder(ctx))
	}
	if err == nil && ctx.Err() == nil {
		return Unstored(p.Flush(ctx))
	}
	const lastWrite = 5 * time.Second
	late, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWrite)
	defer cancel()
	return errors.Join(cmp.Or(context.Cause(ctx), err), p.Flush(late))
}

// adder returns a function that adds a vector, and writes each pack when it is full.
func (p *Pass[T]) adder(ctx context.Context) Add[T] {
	return func(item T, vector []float32) error {
		if p.Add(p.Key(item), vector) < feature.PackBytes {
			return nil
		}
		return Unstored(p.Flush(ctx))
	}
}

// Read appends the vectors of items that are not broken, [items, width]. It computes those that are missing or damaged.
func (p *Pass[T]) Read(ctx context.Context, rows []float32, items ...T) ([]float32, error) {
	return p.read(ctx, p.append, rows, items)
}

// ReadCells is Read for the maps of a store that has [feature.Layout.Cells].
func (p *Pass[T]) ReadCells(ctx context.Context, rows []float32, items ...T) ([]float32, error) {
	return p.read(ctx, p.Cells().Append, rows, items)
}

// lookup appends the values of a key, and reports whether there are any.
type lookup func(ctx context.Context, rows []float32, key uint64) (_ []float32, found bool, err error)

func (p *Pass[T]) read(ctx context.Context, find lookup, rows []float32, items []T) (_ []float32, err error) {
	for i, item := range items {
		for try, found := 0, false; !found; try++ {
			switch rows, found, err = find(ctx, rows, p.Key(item)); {
			case err != nil || found:
			case try == 2:
				err = fmt.Errorf("%s returned different features for item %v than were written", p.Name(), item)
			default:
				err = p.Ensure(ctx, items[i:])
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return rows, nil
}

// append appends a given vector, or else a stored one.
func (p *Pass[T]) append(ctx context.Context, rows []float32, key uint64) (_ []float32, found bool, err error) {
	if !p.given(key) {
		return p.Append(ctx, rows, key)
	}
	row, err := p.Given.Features(key)
	return append(rows, row...), true, err
}

// Group is several networks' passes over the same items, for a caller that adds a few at a time, and decides when to publish them.
type Group[T any] []*Pass[T]

// Has reports whether all passes have an item.
func (g Group[T]) Has(item T) bool {
	return !slices.ContainsFunc(g, func(p *Pass[T]) bool { return !p.Has(item) })
}

// Add computes some items in each pass.
func (g Group[T]) Add(ctx context.Context, items []T) (err error) {
	for i := 0; err == nil && i < len(g) && len(items) > 0; i++ {
		err = g[i].Compute(ctx, items, g[i].adder(ctx))
	}
	return err
}

// Sync publishes what was added, and finds what other workers have published.
func (g Group[T]) Sync(ctx context.Context) (err error) {
	for i := 0; err == nil && i < len(g); i++ {
		err = cmp.Or(g[i].Flush(ctx), g[i].Refresh(ctx))
	}
	return err
}
