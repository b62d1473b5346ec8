// Package infer computes a graph whose weights no longer change.
//
// A network is frozen once: batch norms are folded into the filters, which are arranged for the kernels, and 3 x 3 convolutions use Winograd's
// algorithm where that pays, whatever the batch. Convolutions write their output once, with bias, activation and the sum that ends a residual block.
// A network is cut into stages: a few images at a time go through layers with large maps, the whole batch through those with many weights.
// What an image gives depends on neither stages nor threads nor the other images.
package infer

import (
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// Frozen is a network that is prepared for inference. It is immutable, and any number of Inferences share it.
type Frozen struct {
	net     *graph.Graph
	config  FreezeConfig
	weights map[*graph.Param]packed // nil: memory is only planned
	layers  map[*graph.Sublayer]prepared
}

// packed are the weights of a convolution or a linear layer as the kernels read them.
type packed struct {
	packed    *kernel.Packed
	quantized *kernel.Quantized
	groups    []float32
}

// FreezeConfig says how a network is prepared.
type FreezeConfig struct {
	// Direct computes all convolutions directly. Else those of 3 x 3 and stride 1 or 2 use Winograd's algorithm where that is
	// faster (kernel.Conv.WinogradPays), which changes features by about 1e-6 of their size.
	Direct bool

	// Quantized computes dense convolutions in int8 and int16 (graph.Graph.Quantize), with the same bits on all CPUs, and a transformer's blocks
	// in int8 where transformer.QuantizingPays.
	Quantized bool

	// Coarse gives a Quantized transformer the precision transformer.CoarseInt8.
	Coarse bool

	// Int8 rounds all dense convolutions but the first to the nearest int8, which can change features by a quarter of their size. It is for jobs
	// that began with it. Quantized takes precedence.
	Int8 bool

	// Rough computes the larger layers in int8 (graph.Graph.Roughen), with the same bits on all CPUs. It is for a network whose answers are only estimates,
	// and takes precedence over both.
	Rough bool
}

// Check returns an error if inference lacks an operation of a graph.
func Check(g *graph.Graph) error { return operations.Check(g, "be used for inference") }

// Plan is a network without weights, which only says how much memory it would take.
func Plan(g *graph.Graph, c FreezeConfig) *Frozen {
	narrow := func(o graph.Op) bool { return backend.Geometry(g, &o, 1).Narrow(o.Weight.Shape[1]) }
	if g = g.Ungroup(narrow); c.Rough {
		g = g.Roughen()
	} else if c.Quantized || c.Int8 {
		g = g.Quantize(!c.Quantized)
	}
	return &Frozen{net: g, config: c}
}

// Freeze prepares a bound graph. Of its memory it keeps only the Fixed tensors.
func Freeze(g *graph.Graph, c FreezeConfig) (*Frozen, error) {
	if err := Check(g); err != nil {
		return nil, err
	}
	f := Plan(g, c)
	folded := make([]graph.Op, len(f.net.Ops))
	f.weights, f.layers = map[*graph.Param]packed{}, f.prepareAll()
	for i, o := range f.net.Ops {
		one := graph.Graph{Ops: []graph.Op{o}} // one at a time, so that a large network is never in memory three times
		if o = one.Fold().Ops[0]; o.Weight != nil {
			o.Weight = new(*o.Weight)
			if packs(&o) {
				f.weights[o.Weight] = f.pack(&o)
				o.Weight.Data = nil
			}
			o.Weight.Data = slices.Clone(o.Weight.Data)
		}
		if o.Bias != nil {
			o.Bias = new(*o.Bias)
			o.Bias.Data = slices.Clone(o.Bias.Data)
		}
		folded[i] = o
	}
	f.net = new(*f.net)
	f.net.Ops = folded
	return f, nil
}

// packs reports whether the kernels read an operation's weights in an arrangement of their own.
func packs(o *graph.Op) bool { return o.Filters() && o.Type != graph.Depthwise }

func (f *Frozen) pack(o *graph.Op) packed {
	switch g, w := backend.Geometry(f.net, o, 1), o.Weight.Data; {
	case o.Type == graph.Grouped:
		return packed{groups: kernel.PackGroups(g, o.Weight.Shape[1], w)}
	case f.format(o) != 0:
		return packed{quantized: kernel.Quantize(g, w, f.format(o), f.net.Signed(o.In[0]))}
	case o.Type == graph.Linear:
		return packed{packed: kernel.Pack(g.C, g.K, w, g.K)}
	case f.winograd(o):
		return packed{packed: kernel.PackWinograd(g, w)}
	default:
		return packed{packed: kernel.PackConv(g, w)}
	}
}

// weightBytes is the memory that is kept of some operations' tensors.
func (f *Frozen) weightBytes(ops []graph.Op) (bytes int) {
	for _, o := range ops {
		switch g := backend.Geometry(f.net, &o, 1); {
		case o.Sub != nil:
			bytes += 4 * o.Sub.Len()
		case o.Weight == nil:
		case !packs(&o):
			bytes += 4 * (o.Weight.Len + g.K)
		case f.format(&o) != 0:
			bytes += 4 * (kernel.QuantizedLen(g, f.format(&o)) + g.K)
		case f.winograd(&o):
			bytes += 4 * (kernel.WinogradLen(g) + g.K)
		default:
			bytes += 4 * (kernel.PackedLen(o.Weight.Len/g.K, g.K) + g.K)
		}
	}
	return bytes
}

// Bytes is the memory of the weights.
func (f *Frozen) Bytes() int64 { return int64(f.weightBytes(f.net.Ops)) }

// winogradBatch is the batch for which the algorithm of a convolution is chosen, whatever the batch is: so what an image
// gives does not depend on the other images of its batch.
const winogradBatch = 8

func (f *Frozen) winograd(o *graph.Op) bool {
	return !f.config.Direct && o.Type == graph.Conv && backend.Geometry(f.net, o, winogradBatch).WinogradPays()
}

var formats = map[graph.Format]kernel.Format{graph.Int8Nearest: kernel.Int8Nearest, graph.Int8: kernel.Int8, graph.Int16: kernel.Int16}

// format is the kernels' of an operation; 0: float32.
func (f *Frozen) format(o *graph.Op) kernel.Format {
	if format := formats[o.Format]; format != 0 && backend.Geometry(f.net, o, 1).Quantizes(format) {
		return format
	}
	return 0
}
