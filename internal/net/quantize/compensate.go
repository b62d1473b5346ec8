package quantize

import (
	"math"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/random"
	"pupil/internal/net/graph"
)

const (
	blockInputs = 128 // of a block at most, since time grows with their square
	windows     = 16  // that are taken of each image
)

// block is some inputs of a convolution, all taps of a few channels, with their moments over the windows seen.
type block struct {
	first, channels int
	sums, products  []float64 // [inputs], and the lower triangle of [inputs, inputs]
}

// moments are those of the inputs of all convolutions of a graph.
type moments struct {
	net    *graph.Graph
	blocks [][]block // by operation
	images int
}

func newMoments(g *graph.Graph) *moments {
	m := &moments{net: g, blocks: make([][]block, len(g.Ops))}
	for i, o := range g.Ops {
		if o.Type == graph.Grouped || o.Columns > 0 { // their weights are rounded one by one
			continue
		}
		if !o.Filters() || o.Type == graph.Depthwise && o.Size == 1 { // a single weight is exact
			continue
		}
		taps, all := o.Size*o.Size, g.Values[o.In[0]].C
		width := max(1, blockInputs/taps)
		if o.Type == graph.Depthwise {
			width = 1
		}
		for first := 0; first < all; first += width {
			channels := min(width, all-first)
			n := taps * channels
			m.blocks[i] = append(m.blocks[i], block{first, channels, make([]float64, n), make([]float64, n*n)})
		}
	}
	return m
}

// each calls f for all operations, on all processors.
func (m *moments) each(f func(i int, o graph.Op)) {
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, o := range m.net.Ops {
		group.Go(func() error {
			f(i, o)
			return nil
		})
	}
	_ = group.Wait() // none fails
}

// windowsOf is how many windows of an operation are taken of each image.
func (m *moments) windowsOf(o graph.Op) int {
	out := m.net.Values[o.Out]
	return min(windows, out.H*out.W)
}

// add takes some windows of an image's values.
func (m *moments) add(values [][]float32) {
	m.each(func(i int, o graph.Op) {
		in, out, count := m.net.Values[o.In[0]], m.net.Values[o.Out], m.windowsOf(o)
		r, places := random.New(random.PurposeQuantize, uint64(m.images), uint64(i)), make([]int, count)
		for w := range places {
			places[w] = r.IntN(out.H * out.W)
		}
		var x []float32 // [inputs, windows]
		for _, b := range m.blocks[i] {
			x = append(x[:0], make([]float32, len(b.sums)*count)...)
			for w, place := range places {
				for tap := range o.Size * o.Size {
					row, column := place/out.W*o.Stride-o.Pad+tap/o.Size, place%out.W*o.Stride-o.Pad+tap%o.Size
					if row < 0 || row >= in.H || column < 0 || column >= in.W {
						continue
					}
					for c, v := range values[o.In[0]][(row*in.W+column)*in.C+b.first:][:b.channels] {
						x[(tap*b.channels+c)*count+w] = v
					}
				}
			}
			b.add(x, count)
		}
	})
	m.images++
}

func (b *block) add(x []float32, count int) {
	n := len(b.sums)
	for i := range n {
		one := x[i*count:][:count]
		for _, v := range one {
			b.sums[i] += float64(v)
		}
		for j := range i + 1 {
			var sum float32
			for w, v := range x[j*count:][:count] {
				sum += float32(v * one[w])
			}
			b.products[i*n+j] += float64(sum)
		}
	}
}

// factor is the Cholesky factor L of the inputs' covariance, [inputs, inputs]. Its diagonal is raised, the more the fewer windows there were.
func (b *block) factor(count float64) []float64 {
	n, l := len(b.sums), make([]float64, len(b.products))
	covariance := func(i, j int) float64 { return (b.products[i*n+j] - b.sums[i]*b.sums[j]/count) / count }
	damping := 1e-20
	for i := range n {
		variance, square := max(0, covariance(i, i)), b.products[i*n+i]/count
		damping += float64((0.003/float64(n)+0.5/count)*variance) + float64(1e-6*square) // the last covers the sums' rounding
	}
	for i := range n {
		for j := range i + 1 {
			rest := covariance(i, j)
			for k, v := range l[j*n:][:j] {
				rest -= float64(v * l[i*n+k])
			}
			if j < i {
				l[i*n+j] = rest / l[j*n+j]
			} else {
				l[i*n+i] = math.Sqrt(max(0, rest) + damping)
			}
		}
	}
	return l
}

// compensate rounds the weights of the rounded graph afresh, in the steps that it has. Each weight makes up for the errors of those rounded before it, as far
// as their inputs are correlated (Frantar et al., "GPTQ", 2022), and the bias for the mean error that is left.
func (m *moments) compensate(rounded *graph.Graph, most float32) {
	m.each(func(i int, o graph.Op) {
		to, outputs, count := rounded.Ops[i], m.net.Values[o.Out].C, float64(m.images*m.windowsOf(o))
		if m.blocks[i] == nil {
			return
		}
		shifts := make([]float64, outputs)
		for _, b := range m.blocks[i] {
			factor, weights := b.factor(count), make([]float32, len(b.sums))
			first, end := 0, outputs
			if o.Type == graph.Depthwise {
				first, end = b.first, b.first+1
			}
			for k := first; k < end; k++ {
				for j := range weights {
					weights[j] = o.Weight.Data[b.row(o, j)*outputs+k]
				}
				for j, off := range roundTogether(weights, factor, to.Weight.Steps[k], most) {
					to.Weight.Data[b.row(o, j)*outputs+k] = weights[j]
					shifts[k] += off * b.sums[j] / count
				}
			}
		}
		for k, step := range to.Bias.Steps {
			to.Bias.Data[k] = float32(float64(step) * math.RoundToEven((float64(o.Bias.Data[k])+shifts[k])/float64(step)))
		}
	})
}

// row is that of one of the block's inputs in an operation's weights, [taps * channels, outputs].
func (b *block) row(o graph.Op, input int) int {
	if o.Type == graph.Depthwise {
		return input
	}
	return input/b.channels*o.Weight.Shape[1] + b.first + input%b.channels
}

// roundTogether rounds weights in place, the last one first, and returns what each has lost. It keeps |L^T lost| small, which is the deviation of the output.
func roundTogether(weights []float32, l []float64, step, most float32) (lost []float64) {
	n := len(weights)
	lost, carried := make([]float64, n), make([]float64, n)
	for j, w := range slices.Backward(weights) {
		steps := math.RoundToEven((float64(w) + carried[j]/l[j*n+j]) / float64(step))
		weights[j] = step * max(-most, min(most, float32(steps)))
		lost[j] = float64(w - weights[j])
		for i, v := range l[j*n:][:j] {
			carried[i] += float64(v * lost[j])
		}
	}
	return lost
}
