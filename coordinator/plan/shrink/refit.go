package shrink

import (
	"context"
	"runtime"
	"slices"

	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// These bound the memory and time of a refit.
const (
	mapValues    = 12 << 20 // of a block's inputs for all images
	windowValues = 24 << 20 // of a layer's sample
	mostWindows  = 16384
)

// refitting takes images through the teacher and the student side by side, a block at a time. Few images fill the sample of a layer with large maps, and
// the others join as the maps get smaller.
type refitting struct {
	*Survey
	plan           plan
	student        *graph.Graph
	taught, learnt [][]float32 // the current block's inputs in the teacher and in the student
	changed        bool        // the student's values differ from the teacher's by now
}

// layer is a dense layer of the student with what it should give.
type layer struct {
	op      int
	end     int       // the operation whose result is fitted: the layer, or the residual sum that it completes
	summand int       // the other value in that sum, or -1
	pixels  int       // of each image in the sample
	targets []float32 // the teacher's results before their activation, [images * pixels, outputs]
}

// refit fits each dense layer of a narrowed graph in turn, so that it also makes up for the errors of the layers before it.
func (s *Survey) refit(ctx context.Context, g *graph.Graph, p plan) error {
	if len(s.images) == 1 { // none could be held out
		return nil
	}
	r := refitting{Survey: s, plan: p, student: g}
	for i, b := range s.blocks {
		if err := r.admit(ctx, s.blocks[i:]); err != nil {
			return err
		}
		layers := r.layers(b)
		if err := r.teach(ctx, b, layers); err != nil {
			return err
		}
		for _, l := range layers {
			runtime.GC() // the samples of earlier layers would else double the peak of memory
			if err := r.fit(ctx, b, l); err != nil {
				return err
			}
		}
		runtime.GC()
		if err := s.part(g, b.from, b.to).advance(ctx, r.learnt); err != nil {
			return err
		}
		s.progress(i+1, len(s.blocks))
	}
	return nil
}

// admit adds as many images as the remaining blocks have room for.
func (r *refitting) admit(ctx context.Context, rest []block) error {
	had, n := len(r.taught), len(r.images)
	for _, b := range rest {
		n = min(n, max(2, mapValues/r.net.Values[b.from].Len()/batch)*batch)
	}
	if n == had {
		return nil
	}
	r.taught, r.learnt = append(r.taught, r.images[had:n]...), append(r.learnt, r.images[had:n]...)
	if err := r.part(r.net, 0, rest[0].from).advance(ctx, r.taught[had:]); err != nil {
		return err
	}
	return r.part(r.student, 0, rest[0].from).advance(ctx, r.learnt[had:])
}

// layers lists those of a block that need a refit.
func (r *refitting) layers(b block) (list []*layer) {
	g, uses := r.student, r.student.Uses(r.outputs)
	for at, i := range b.ops {
		o := g.Ops[i]
		r.changed = r.changed || r.plan.dropped[i] || o.MixesChannels() && g.Values[o.In[0]] != r.net.Values[o.In[0]]
		if !r.changed || !o.MixesChannels() || r.plan.dropped[i] {
			continue
		}
		out := g.Values[o.Out]
		windows := min(mostWindows, windowValues/(o.Weight.Len/out.C+3*out.C))
		l := &layer{op: i, end: i, summand: -1, pixels: min(out.H*out.W, max(1, windows/len(r.taught)))}
		if at+1 < len(b.ops) && o.Act == "" && uses[o.Out] == 1 {
			if next := g.Ops[b.ops[at+1]]; next.Type == graph.Add && slices.Contains(next.In, o.Out) {
				l.end, l.summand = b.ops[at+1], next.In[1-slices.Index(next.In, o.Out)]
			}
		}
		l.targets = make([]float32, 0, len(r.taught)*l.pixels*out.C)
		list = append(list, l)
	}
	return list
}

// teach takes the images through a block of the teacher, and collects the layers' targets.
func (r *refitting) teach(ctx context.Context, b block, layers []*layer) error {
	g, targets := editable(r.net), make([]int, len(layers))
	for i, l := range slices.Backward(layers) {
		o := g.Ops[l.end]
		if targets[i] = o.Out; o.Act != "" {
			targets[i], g.Values = len(g.Values), append(g.Values, g.Values[o.Out])
			g.Ops[l.end].Out, g.Ops[l.end].Act = targets[i], ""
			g.Ops = slices.Insert(g.Ops, l.end+1, graph.Op{Type: graph.Activate, Act: o.Act, In: []int{targets[i]}, Out: o.Out})
		}
	}
	return r.part(g, b.from, append(targets, b.to)...).each(ctx, r.taught, func(image int, value func(int) []float32) {
		for i, l := range layers {
			kept, _ := r.channels(r.plan, r.net.Ops[l.op].Out)
			shape := g.Values[targets[i]]
			l.targets = append(l.targets, asMatrix(value(targets[i]), shape.C).pick(pixels(shape, l.pixels, image), kept).data...)
		}
		r.taught[image] = slices.Clone(value(b.to))
	})
}

// fit samples a layer's inputs in the student as it is by now, and replaces the layer's weights.
func (r *refitting) fit(ctx context.Context, b block, l *layer) error {
	o := &r.student.Ops[l.op]
	out, wanted := r.student.Values[o.Out], []int{o.In[0]}
	if l.summand >= 0 {
		wanted = append(wanted, l.summand)
	}
	rows := len(r.learnt) * l.pixels
	problem := regression{
		algebra: r.algebra(), x: newMatrix(rows, o.Weight.Len/out.C), y: newMatrix(rows, out.C), targets: l.targets, act: r.student.Ops[l.end].Act,
		held: max(1, len(r.learnt)/8) * l.pixels,
	}
	err := r.part(r.student, b.from, wanted...).each(ctx, r.learnt, func(image int, value func(int) []float32) {
		for i, pixel := range pixels(out, l.pixels, image) {
			window(r.student, o, value(o.In[0]), pixel, problem.x.row(image*l.pixels+i))
			if l.summand >= 0 {
				copy(problem.y.row(image*l.pixels+i), value(l.summand)[pixel*out.C:])
			}
		}
	})
	if err != nil {
		return err
	}
	o.Weight, o.Bias = holding(o.Weight, slices.Clone(o.Weight.Data), o.Weight.Shape...), holding(o.Bias, slices.Clone(o.Bias.Data), out.C)
	return problem.improve(ctx, asMatrix(o.Weight.Data, out.C), o.Bias.Data)
}

// window copies what a layer reads of a map for one pixel of its output. It leaves the places of padding as they are.
func window(g *graph.Graph, o *graph.Op, x []float32, pixel int, to []float32) {
	c, width := backend.Geometry(g, o, 1), g.Values[o.Out].W
	if o.Type == graph.Linear {
		copy(to, x[pixel*c.C:])
		return
	}
	for tap := range c.R * c.S {
		if i, j := pixel/width*c.Stride-c.Pad+tap/c.S, pixel%width*c.Stride-c.Pad+tap%c.S; i >= 0 && i < c.H && j >= 0 && j < c.W {
			copy(to[tap*c.C:][:c.C], x[(i*c.W+j)*c.C:])
		}
	}
}
