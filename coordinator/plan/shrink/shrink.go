package shrink

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"math/bits"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
)

// Images is how many images a cut should be given. Fewer work, but less well.
const Images = 192

// Config has the settings of a survey and its cuts.
type Config struct {
	Backbone bool                  // the network will get new heads, so its features may be cut too
	Labels   []int                 // With the class of each image, a cut's damage is to what tells the classes apart, and not to all features. It needs Backbone.
	Threads  int                   // 0: all processors
	Progress func(done, total int) // may be nil; Measure and each Cut count separately
}

// Survey says what each part of a network can spare. It is not safe for concurrent use.
type Survey struct {
	net      *graph.Graph // the teacher, folded
	outputs  []int
	fixed    []int // the values that keep their channels
	images   [][]float32
	labels   []int // of those; none: all features count
	slots    chan struct{}
	progress func(done, total int)

	blocks   []block
	sets     []*channelSet
	spans    [][]span // by value
	held     []string // by value: why the channels that begin there stay; "": they need not
	branches []*branch
	moments  map[int]*moments // by value
	shed     int              // the least number of weights that a cut removes
}

// Measure surveys a bound graph on prepared images [n, height, width, channels]. The survey keeps both, and changes neither.
func Measure(ctx context.Context, g *graph.Graph, images []float32, c Config) (*Survey, error) {
	switch in := g.Values[0]; {
	case g.Fixed != nil:
		return nil, fmt.Errorf("%s is a transformer, and only convolutional networks can be cut", g.Title())
	case g.Value(graph.Pooled) < 1:
		return nil, fmt.Errorf("%s has no pooled features, so it cannot be cut", g.Title())
	case len(images) == 0 || len(images)%in.Len() != 0:
		return nil, fmt.Errorf("a cut needs one or more images of %d x %d x %d, but got %d values", in.H, in.W, in.C, len(images))
	}
	if err := infer.Check(g); err != nil {
		return nil, err
	}
	s := outline(g, c)
	s.images, s.labels = interleaved(slices.Collect(slices.Chunk(images, g.Values[0].Len()))), interleaved(c.Labels)
	s.slots, s.progress = make(chan struct{}, cmp.Or(c.Threads, system.Threads())), c.Progress
	s.slots <- struct{}{} // the calling goroutine's
	if s.progress == nil {
		s.progress = func(int, int) {}
	}
	if len(s.sets)+len(s.branches) == 0 {
		return nil, fmt.Errorf("the network has too few inner channels and residual blocks; %s", s.Uncut())
	}
	if err := s.measure(ctx); err != nil {
		return nil, err
	}
	return s, nil
}

// outline returns a survey that knows what can be cut, but not yet the damage.
func outline(g *graph.Graph, c Config) *Survey {
	s := &Survey{outputs: slices.Sorted(maps.Values(g.Outputs))}
	if !c.Backbone {
		s.fixed = g.ValuesOf(graph.Pooled, graph.Logits, graph.Projection)
		// A map that is pooled into the features stays too: by a mean, or by a depthwise layer as in MobileFaceNet.
		pools := func(o graph.Op) bool { return o.Type == graph.Depthwise && o.In[0] == g.Value(graph.FeatureMap) }
		if g.Maker(g.Value(graph.Pooled)).Type == graph.Mean || slices.ContainsFunc(g.Ops, pools) {
			s.fixed = s.outputs
		}
	}
	s.net = unflatten(g.Prune(s.outputs...).Fold(), s.outputs)
	s.findBlocks()
	s.findSets()
	s.findBranches()
	return s
}

// interleaved lists images in bit-reversed order. Some steps take only the first or the last ones, which must be a fair sample even of sorted images.
func interleaved[T any](images []T) []T {
	order := subset.All(len(images))
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(bits.Reverse(uint(a)), bits.Reverse(uint(b))) })
	return subset.Pick(images, order)
}

// Least is the smallest share that the network can be cut to, rounded up to a hundredth.
func (s *Survey) Least() float64 { return math.Ceil(100*s.share(s.smallest())) / 100 }

// Shed makes Keep remove at least so many weights at any share, or as many as it can.
func (s *Survey) Shed(weights int) { s.shed = weights }

// Keep chooses the cuts that leave at most a share of the network's multiply-adds.
func (s *Survey) Keep(share float64) (Allotment, error) {
	p, err := s.allot(share)
	if err != nil {
		return Allotment{}, err
	}
	return s.allotment(p), nil
}

// Allotment is a choice of cuts.
type Allotment struct {
	Damage float64 // about -ln of the cosine between the features before and after

	survey *Survey
	plan   plan
}

// Sketch quickly returns a network with the shapes that Cut would give, to measure its size or speed. Its weights are not refitted.
func (a Allotment) Sketch() *graph.Graph { return a.survey.sketch(a.plan) }

func (s *Survey) sketch(p plan) *graph.Graph { return s.finish(s.narrow(p), p) }

// Kept returns the teacher's channels that the cuts leave, by value.
func (a Allotment) Kept() [][]int {
	channels := make([][]int, len(a.survey.net.Values))
	for v := range channels {
		channels[v], _ = a.survey.channels(a.plan, v)
	}
	return channels
}

// Cut makes the cuts. The graph is folded and numbers its values as the teacher does. Its tensors are only in its operations, and may share memory with the
// teacher's.
func (a Allotment) Cut(ctx context.Context) (*graph.Graph, error) {
	s, p := a.survey, a.plan
	g := s.narrow(p)
	if err := s.compensate(ctx, g, p); err != nil {
		return nil, err
	}
	if err := s.refit(ctx, g, p); err != nil {
		return nil, err
	}
	return s.finish(g, p), nil
}

// MultiplyAdds counts those of one image.
func MultiplyAdds(g *graph.Graph) (n int64) {
	for _, o := range g.Ops {
		n += g.Outline(o).MultiplyAdds
	}
	return n
}
