package train

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/allreduce"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/worker/feed"
)

// A gradient that is not finite is named, in both wire formats, and does not reach the ring.
func TestGradientNotFinite(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 5, Size: 16, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, format := range []allreduce.Format{allreduce.Fixed32, allreduce.Fixed16} {
		for _, bad := range []float32{float32(math.NaN()), float32(math.Inf(-1))} {
			s := &State{Network: n, Model: n.NewState()}
			if err := s.SetWire(format, 2); err != nil {
				t.Fatal(err)
			}
			layout := newLayout(n, 1<<20, nil, false)
			e := newExchange(layout, s.Scales)
			e.begin(s.Scales.exponents())
			l := &lane{sent: make([]float32, layout.sizes[0]), statistics: make([]float32, layout.sizes[1]), divide: new(kernel.Workspace).Divide}
			if s.Feedback != nil {
				l.before, l.after = s.Feedback.take(1)
			}
			if err := e.give(1, l); err != nil {
				t.Fatal(err)
			}
			b := layout.buckets[1]
			place := layout.tensors[b.first]
			l.sent[place.offset+3] = bad
			err := e.give(1, l)
			if !errors.Is(err, errNonFinite) || !strings.Contains(err.Error(), place.name+", element 3 is ") {
				t.Errorf("format %d, %v: error %v", format, bad, err)
			}
			if e.given(1) != 1 {
				t.Errorf("format %d, %v: it was counted", format, bad)
			}
			// The lane names the images of its batch, any of which may have caused it.
			l.trainer = &Trainer{exchange: e, layout: layout}
			l.missing = []int{0, 1}
			l.batch = &feed.Batch{}
			for _, name := range []string{"a.png", "b.png", "c.png", "d.png", "e.png"} {
				l.batch.Samples = append(l.batch.Samples, dataset.Sample{Name: name})
			}
			l.complete(1)
			if want := "images a.png, b.png, c.png, d.png, 1 more: a value is not finite: " + place.name; !errors.Is(l.err, errNonFinite) ||
				!strings.Contains(l.err.Error(), want) {
				t.Errorf("format %d, %v: the lane says %v, want %q", format, bad, l.err, want)
			}
		}
	}
}

// given is how many lanes have given their part of a bucket.
func (e *exchange) given(b int) int {
	if v := e.buckets[b].short; v != nil {
		return v.given
	}
	return e.buckets[b].wide.given
}

// What a lane gives has the same bits however its threads divide a bucket: values, and how many saturated of each tensor.
func TestPiecesDoNotMatter(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 5, Size: 16, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	for _, format := range []allreduce.Format{allreduce.Fixed32, allreduce.Fixed16} {
		s := &State{Network: n, Model: n.NewState()}
		if err := s.SetWire(format, 2); err != nil {
			t.Fatal(err)
		}
		layout := newLayout(n, 1<<14, nil, false)
		var want [][]int
		for _, size := range []int{1 << 30, 1, 2} {
			e := newExchange(layout, s.Scales)
			e.begin(s.Scales.exponents())
			l := &lane{sent: make([]float32, layout.sizes[0]), statistics: make([]float32, layout.sizes[1])}
			l.divide = func(n, _ int, f func(from, to int)) {
				for from := 0; from < n; from += size {
					f(from, min(from+size, n))
				}
			}
			if s.Feedback != nil {
				l.before, l.after = s.Feedback.take(1)
			}
			values := random.New(random.PurposeTest, 3)
			for i := range l.sent {
				l.sent[i] = float32(math.Ldexp(values.Normal(), i%40))
			}
			var got [][]int
			saturated := 0
			for b := range layout.buckets {
				if err := e.give(b, l); err != nil {
					t.Fatal(err)
				}
				sums := e.buckets[b].integers()
				for _, v := range sums[layout.buckets[b].values:] {
					saturated += v
				}
				got = append(got, sums)
			}
			if want == nil {
				want = got
			}
			if saturated == 0 || !slices.EqualFunc(got, want, slices.Equal) {
				t.Errorf("format %d, pieces of %d: %d values saturated, or others than of a whole", format, size, saturated)
			}
		}
	}
}

// integers are what lanes have given.
func (s bucketSum) integers() (all []int) {
	if s.short != nil {
		for _, v := range s.short.mine {
			all = append(all, int(v))
		}
		return all
	}
	for _, v := range s.wide.mine {
		all = append(all, int(v))
	}
	return all
}
