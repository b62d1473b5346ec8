package shrink_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/shrink"
	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// images are noise around a colour of their own.
func images(g *graph.Graph, n int, seed uint64) (x []float32) {
	r := random.New(random.PurposeTest, seed)
	for range n {
		colour := []float64{r.Normal(), r.Normal(), r.Normal()}
		for i := range g.Values[0].Len() {
			x = append(x, float32(colour[i%3]+r.Uniform(-1, 1)))
		}
	}
	return x
}

// unexplained is the share of the variance of the teacher's features that the student misses on new images.
func unexplained(teacher, student *graph.Graph) float64 {
	const n = 16
	features := func(g *graph.Graph) []float32 {
		run := must(infer.New(must(infer.Freeze(g, infer.FreezeConfig{})), infer.Config{Batch: n, Values: g.ValuesOf(graph.Pooled, graph.Logits)}))
		return must(run, run.Run(images(g, n, 99))).Value(g.Value(graph.Pooled))
	}
	want, got := features(teacher), features(student)
	mean, missed, variance := vector.Flat(want, len(want)/n).Mean(), 0.0, 0.0
	for i, v := range want {
		off, spread := float64(v-got[i]), float64(v-mean[i%len(mean)])
		missed, variance = missed+off*off, variance+spread*spread
	}
	return missed / variance
}

func drawn(g *graph.Graph) *graph.Graph {
	state := g.NewState()
	g.Init(state, 1)
	return g.Bind(state)
}

func named(g *graph.Graph, name string) graph.Op {
	if i := slices.IndexFunc(g.Ops, func(o graph.Op) bool { return o.Name == name }); i >= 0 {
		return g.Ops[i]
	}
	return graph.Op{}
}

// wasteful has three residual blocks of 64 inner channels. The first has each channel four times, the second adds a constant, and the third needs all.
func wasteful() *graph.Graph {
	b := graph.NewBuilder(8, 3)
	x := b.Conv(0, graph.Filter{Name: "stem", Outputs: 16, Size: 3, Stride: 1})
	for _, name := range []string{"copies", "idle", "needed"} {
		y := b.Conv(x, graph.Filter{Name: name, Outputs: 64, Size: 1, Stride: 1, Act: graph.ReLU})
		x = b.Add(b.Conv(y, graph.Filter{Name: name + ".end", Outputs: 16, Size: 3, Stride: 1}), x, "")
	}
	b.Pool(x)
	g := drawn(b.Graph)
	for four := range slices.Chunk(named(g, "copies").Weight.Data, 4) {
		four[1], four[2], four[3] = four[0], 2*four[0], four[0]/2
	}
	clear(named(g, "idle.end").Weight.Data)
	named(g, "idle.end").Bias.Data[3] = 2
	return g
}

func Example() {
	ctx, teacher := context.Background(), wasteful()
	survey := must(shrink.Measure(ctx, teacher, images(teacher, 64, 1), shrink.Config{}))
	student := must(must(survey.Keep(0.43)).Cut(ctx))
	for _, o := range student.Ops {
		if o.Act != "" {
			fmt.Println(o.Name, student.Values[o.Out].C)
		}
	}
	fmt.Printf("%.3f of the variance is lost\n", unexplained(teacher, student))
	// Output:
	// copies 16
	// needed 64
	// 0.000 of the variance is lost
}

func TestSameCutWithAnyThreads(t *testing.T) {
	g := wasteful()
	x := images(g, 64, 1)
	one, three := must(shrink.Measure(t.Context(), g, x, shrink.Config{Threads: 1})), must(shrink.Measure(t.Context(), g, x, shrink.Config{Threads: 3}))
	must(must(three.Keep(0.6)).Cut(t.Context()))
	if !reflect.DeepEqual(must(must(one.Keep(0.3)).Cut(t.Context())), must(must(three.Keep(0.3)).Cut(t.Context()))) {
		t.Error("the cut depends on the threads, or on an earlier cut")
	}
	if !reflect.DeepEqual(g, wasteful()) || !slices.Equal(x, images(g, 64, 1)) {
		t.Error("the teacher or the images have changed")
	}
}

func TestPoorImages(t *testing.T) {
	g := wasteful()
	one := images(g, 1, 1)
	for name, x := range map[string][]float32{"one": one, "two": images(g, 2, 1), "equal": slices.Repeat(one, 9), "blank": make([]float32, 9*len(one))} {
		cut := must(must(must(shrink.Measure(t.Context(), g, x, shrink.Config{})).Keep(0.5)).Cut(t.Context()))
		if got := unexplained(g, cut); !(got < 2) || 2*shrink.MultiplyAdds(cut) > shrink.MultiplyAdds(g) {
			t.Errorf("%s: the cut has %d multiply-adds, and misses %v of the variance", name, shrink.MultiplyAdds(cut), got)
		}
	}
}

func TestRefusals(t *testing.T) {
	refused := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	g, broken, single := wasteful(), wasteful(), graph.NewBuilder(8, 3)
	named(broken, "needed.end").Bias.Data[0] = float32(math.Inf(1))
	single.Pool(single.Conv(0, graph.Filter{Name: "only", Outputs: 64, Size: 3, Stride: 1}))
	x := images(g, 4, 1)
	for want, g := range map[string]*graph.Graph{"not finite": broken, "too few inner channels": drawn(single.Graph), "no pooled": graph.NewBuilder(8, 3).Graph} {
		_, err := shrink.Measure(t.Context(), g, x, shrink.Config{})
		refused(err, want)
	}
	_, err := shrink.Measure(t.Context(), g, x[1:], shrink.Config{})
	refused(err, "images of 8 x 8 x 3")
	s := must(shrink.Measure(t.Context(), g, x, shrink.Config{}))
	for share, want := range map[float64]string{0.09: "the least is 0.1", 0: "above 0", 50: "at most 1", math.NaN(): "above 0"} {
		_, err := s.Keep(share)
		refused(err, want)
	}
}

func TestProgressAndCancellation(t *testing.T) {
	g := wasteful()
	run := func(cancelAt int) (calls, ends int, err error) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		s, err := shrink.Measure(ctx, g, images(g, 8, 1), shrink.Config{Progress: func(done, total int) {
			if calls++; calls == cancelAt {
				cancel()
			}
			ends += done / total
		}})
		if err == nil {
			_, err = must(s.Keep(0.5)).Cut(ctx)
		}
		return calls, ends, err
	}
	all, ends, err := run(0)
	if err != nil || ends != 2 {
		t.Fatalf("the progress ended %d times, with the error %v", ends, err)
	}
	for at := 1; at < all; at++ {
		if calls, _, err := run(at); calls != at || !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled at step %d, the cut went on to %d, with the error %v", at, calls, err)
		}
	}
}
