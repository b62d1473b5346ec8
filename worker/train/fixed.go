package train

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"pupil/internal/kernel"
	"pupil/worker/optim"
)

// A bucket's values are cut into stripes, and the counts of saturated values behind them are one more. A lane converts a stripe in its nearest
// cache and locks only that stripe to add it, so many lanes add to one bucket at the same time.
const stripeLen = 1 << 12

type stripe struct {
	mu     sync.Mutex
	filled bool // by a lane in this step; until then it holds the sums of the step before
}

func (b bucket) stripes() int { return (b.values + stripeLen - 1) / stripeLen }

// valueWork is about how many multiplications take as long as a pass over one value.
const valueWork = 16

// fixed is the arithmetic of a wire format.
type fixed[T int16 | int32] struct {
	// convert writes elements first..last of a lane's tensor to dst. It returns how many saturated, and which of them is the first that is not finite, or -1.
	convert func(dst []T, tensor, first, last int) (saturated, broken int)
	add     func(dst, src []T)
	most    int32 // of a count of saturated values, whose sum must fit as well
}

// toWide is the format of 32 bits.
func (e *exchange) toWide(spec bucket, l *lane) fixed[int32] {
	limit := e.limit(spec)
	return fixed[int32]{add: kernel.AddFixed32, most: math.MaxInt32, convert: func(dst []int32, i, first, last int) (int, int) {
		src := e.layout.slice(i, l.sent, l.statistics)[first:last]
		if saturated := kernel.ToFixed32(dst, src, e.exponents[i], limit); saturated > 0 { // as NaN and infinities do
			return saturated, nonFinite(src)
		}
		return 0, -1
	}}
}

// toShort is the format of 16 bits, with error feedback.
func (e *exchange) toShort(spec bucket, l *lane) fixed[int16] {
	limit := e.limit(spec)
	add := func(dst, src []int16) { kernel.AddFixed16(dst, src) }
	return fixed[int16]{add: add, most: limit, convert: func(dst []int16, i, first, last int) (int, int) {
		src, before := e.layout.slice(i, l.sent, nil)[first:last], e.layout.slice(i, l.before, nil)[first:last]
		after := e.layout.slice(i, l.after, nil)[first:last]
		n := kernel.ToFixed16(dst, after, src, before, e.exponents[i], int16(limit))
		return n, nonFinite(after) // what is not finite stays so
	}}
}

// accumulate adds a lane's part of a bucket to the worker's sum, with the help of threads that are free.
func (f fixed[T]) accumulate(v *vector[T], layout *layout, spec bucket, l *lane) error {
	add := func(k, at int, x []T) {
		s, sum := &v.stripes[k], v.mine[at:][:len(x)]
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.filled {
			f.add(sum, x)
		} else {
			copy(sum, x)
		}
		s.filled = true
	}
	saturated := make([]atomic.Int32, spec.last-spec.first)
	var left atomic.Int64 // values from the first that is not finite on
	l.divide(spec.stripes(), stripeLen*valueWork, func(from, to int) {
		integers := make([]T, min(stripeLen, spec.values))
		for k := from; k < to; k++ {
			begin, end := k*stripeLen, min((k+1)*stripeLen, spec.values)
			layout.pieces(spec, begin, end, func(i, at, first, last int) {
				n, broken := f.convert(integers[at-begin:][:last-first], i, first, last)
				saturated[i-spec.first].Add(int32(n))
				if broken >= 0 {
					raise(&left, int64(spec.values-at-broken))
				}
			})
			add(k, begin, integers[:end-begin])
		}
	})
	counts := make([]T, len(saturated))
	for i := range counts {
		counts[i] = T(min(saturated[i].Load(), f.most))
	}
	add(spec.stripes(), spec.values, counts)

	var err error
	if n := int(left.Load()); n > 0 {
		layout.pieces(spec, spec.values-n, spec.values-n+1, func(i, _, k, _ int) {
			err = fmt.Errorf("%w: %s, element %d is %v", errNonFinite, layout.tensors[i].name, k, layout.slice(i, l.sent, l.statistics)[k])
		})
	}
	return err
}

// result writes the sums over all lanes in real units, and for each tensor the largest magnitude and the number of values that saturated.
func (e *exchange) result(gradients, statistics []float32, largest []float64, saturated []int, threads optim.Threads) {
	most := make([]atomic.Int64, len(e.layout.tensors))
	threads(e.layout.sizes[0]+e.layout.sizes[1], valueWork, func(from, to int) {
		for b, spec := range e.layout.buckets {
			s := e.buckets[b]
			e.layout.pieces(spec, from, to, func(i, at, first, last int) {
				dst := e.layout.slice(i, gradients, statistics)[first:last]
				if s.short != nil {
					src := s.short.total[at:][:len(dst)]
					kernel.FromFixed16(dst, src, e.exponents[i])
					raise(&most[i], largest16(src))
				} else {
					src := s.wide.total[at:][:len(dst)]
					kernel.FromFixed32(dst, src, e.exponents[i])
					raise(&most[i], kernel.LargestFixed32(src))
				}
			})
			from, to = from-spec.values, to-spec.values
		}
	})
	e.restoreRemainders(statistics)
	for b, spec := range e.layout.buckets {
		for i := spec.first; i < spec.last; i++ {
			if s, count := e.buckets[b], spec.values+i-spec.first; s.short != nil {
				saturated[i] = int(s.short.total[count])
			} else {
				saturated[i] = int(s.wide.total[count])
			}
			largest[i] = math.Ldexp(float64(most[i].Load()), e.exponents[i])
		}
	}
}

// raise makes v at least x.
func raise(v *atomic.Int64, x int64) {
	for old := v.Load(); old < x && !v.CompareAndSwap(old, x); old = v.Load() {
	}
}

// largest16 is the largest absolute value in v.
func largest16(v []int16) int64 {
	var low, high int16
	for _, x := range v {
		low, high = min(low, x), max(high, x)
	}
	return max(-int64(low), int64(high))
}

// nonFinite is the index of the first NaN or infinity, or -1.
func nonFinite(v []float32) int {
	if sum := kernel.SumSquares(v); sum-sum == 0 {
		return -1
	}
	return slices.IndexFunc(v, func(x float32) bool { return x-x != 0 })
}
