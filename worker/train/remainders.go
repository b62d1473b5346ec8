package train

import (
	"math"
	"math/bits"

	"pupil/allreduce"
	"pupil/internal/kernel"
)

// A tensor's values share one fixed-point unit, of up to 2^-22 lanes^2 times the largest. But the variances of a batch norm's channels can be a million
// times apart, so many lanes round the small ones to 0. Training uses each lane's own statistics and does not notice, yet the saved student is ruined.
//
// With Config.WideStatistics, lanes also sum what the rounding has left over. These remainders are the second half of each vector of statistics.

// addRemainders gives each statistic a second tensor in the same bucket.
func (l *layout) addRemainders() {
	if l.sizes[1] == 0 {
		return
	}
	for _, t := range l.tensors[l.params:] {
		l.tensors = append(l.tensors, tensor{"remainder of the " + t.name, l.sizes[1] + t.offset, t.length})
		l.bucketOf = append(l.bucketOf, 0)
		l.remainders++
	}
	l.sizes[1] *= 2
	l.buckets[0].last, l.buckets[0].values = len(l.tensors), 2*l.buckets[0].values
}

// withRemainders appends the remainders' exponents to the others. A remainder is at most half of its statistic's unit.
func (e *exchange) withRemainders(exponents []int) []int {
	finer := bits.Len32(uint32(e.scales.Statistics.Limit()))
	for _, coarse := range exponents[len(exponents)-e.layout.remainders:] {
		exponents = append(exponents, max(coarse-finer, allreduce.MinExponent))
	}
	return exponents
}

// findRemainders fills the second half of a lane's statistics. A saturated value has no remainder.
func (e *exchange) findRemainders(statistics []float32) {
	l, limit := e.layout, e.scales.Statistics.Limit()
	for i := l.params; i < l.params+l.remainders; i++ {
		values, remainders := l.slice(i, nil, statistics), l.slice(i+l.remainders, nil, statistics)
		rounded := make([]int32, len(values))
		kernel.ToFixed32(rounded, values, e.exponents[i], limit)
		for k, q := range rounded {
			if remainders[k] = 0; -limit < q && q < limit {
				remainders[k] = float32(float64(values[k]) - math.Ldexp(float64(q), e.exponents[i]))
			}
		}
	}
}

// restoreRemainders adds the sums of the remainders to those of their statistics.
func (e *exchange) restoreRemainders(sums []float32) {
	if e.layout.remainders > 0 {
		for i, remainder := range sums[len(sums)/2:] {
			sums[i] += remainder
		}
	}
}
