package train

import (
	"pupil/internal/learn/lowrank"
	"pupil/internal/net/nn"
)

// The size from which a bucket takes no further tensor, unless the job says one: an eighth of all, so that most leave
// while the backward pass runs, within these bounds. Below, messages cost more than their bytes; above, the last one
// comes late.
const (
	bucketShare    = 8
	leastBucket    = 64 << 10
	greatestBucket = 1 << 20
)

// sizeWithLeft is the size from which a bucket takes no further tensor when so many elements are left: half of them at most,
// so that buckets become smaller. What leaves last is not hidden behind anything. Buckets of one size hid 82% of the communication,
// these hide 89%.
func sizeWithLeft(elements, bytes int) int {
	return min(bytes, max(4*elements/2, leastBucket))
}

// bucketBytes is that size for so many gradients of float32.
func bucketBytes(gradients int) int {
	return min(max(4*gradients/bucketShare, leastBucket), greatestBucket)
}

// tensor is one gradient or one batch statistic inside its flat vector.
type tensor struct {
	name           string
	offset, length int
}

// bucket is a run of tensors that cross the ring together: their values, then a count of saturated values for each.
type bucket struct {
	first, last int // tensors first..last-1 of the layout
	values      int // elements in all tensors
	statistics  bool
}

func (b bucket) length() int { return b.values + b.last - b.first }

// layout is the order of everything that a lane contributes to a step: gradients, or their sketch, by parameter, then the batch
// statistics of the norms. It is a function of the job alone.
type layout struct {
	tensors  []tensor
	params   int // tensors[:params] are gradients, the rest statistics
	buckets  []bucket
	bucketOf []int // by tensor
	sizes    [2]int

	remainders int // the number of last tensors that are remainders of the statistics
}

// newLayout fills buckets in backward order: from the last parameter to the first; statistics, which are complete
// before the first gradient is, come first. A bucket takes no further tensor from so many bytes on (0: bucketBytes), and
// from half of what is left. With a compressor, frozen norms send no statistics.
func newLayout(n *nn.Network, bytes int, c *lowrank.Compressor, frozenNorms bool) *layout {
	l := &layout{params: len(n.Params())}
	for i, p := range n.Params() {
		t := tensor{"gradient of " + p.Name, p.Offset, p.Len}
		if c != nil {
			t = tensor{"compressed " + t.name, c.Part(i).Offset, c.Part(i).Len}
		}
		l.tensors, l.sizes[0] = append(l.tensors, t), max(l.sizes[0], t.offset+t.length)
	}
	for _, b := range n.Buffers() {
		t := tensor{name: "batch statistic of " + b.Name}
		if c == nil || !frozenNorms {
			t.offset, t.length = b.Offset, b.Len
		}
		l.tensors, l.sizes[1] = append(l.tensors, t), max(l.sizes[1], t.offset+t.length)
	}
	if bytes == 0 {
		bytes = bucketBytes(l.sizes[0])
	}
	l.bucketOf = make([]int, len(l.tensors))
	if l.sizes[1] > 0 {
		l.add(l.params, len(l.tensors), true)
	}
	for end := l.params; end > 0; {
		first, elements := end, 0
		enough := sizeWithLeft(l.tensors[end-1].offset+l.tensors[end-1].length, bytes)
		for first > 0 && (elements*4 < enough || l.tensors[first-1].length == 0) {
			first--
			elements += l.tensors[first].length
		}
		l.add(first, end, false)
		end = first
	}
	return l
}

func (l *layout) add(first, last int, statistics bool) {
	b := bucket{first: first, last: last, statistics: statistics}
	for i := first; i < last; i++ {
		b.values += l.tensors[i].length
		l.bucketOf[i] = len(l.buckets)
	}
	l.buckets = append(l.buckets, b)
}

// pieces calls f for what the elements from..to of a bucket have of each tensor: elements first..last of tensor i, which begin
// at `at` in the bucket.
func (l *layout) pieces(b bucket, from, to int, f func(i, at, first, last int)) {
	begin := 0
	for i := b.first; i < b.last && begin < to; i++ {
		n := l.tensors[i].length
		if first, last := max(from-begin, 0), min(to-begin, n); first < last {
			f(i, begin+first, first, last)
		}
		begin += n
	}
}

// slice is a tensor's part of the flat vectors.
func (l *layout) slice(i int, gradients, statistics []float32) []float32 {
	t := l.tensors[i]
	if i < l.params {
		return gradients[t.offset:][:t.length]
	}
	return statistics[t.offset:][:t.length]
}
