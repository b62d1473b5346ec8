package kernel

import "fmt"

// Sandwich is a depthwise convolution between two norms with fixed statistics, the middle of a mobile network's block in fine-tuning:
//
//	Y = After(convolution(Before(X), Filters))
//
// Fixed statistics make images and channels independent. So a few channels of one image at a time go through all three in the nearest cache,
// forward and backward, and the pointwise convolutions on both sides have no norm to apply to their wide tensors.
type Sandwich struct {
	Depthwise     Conv
	Before, After *Norm
	X             []float32 // [N, H, W, C]
	Filters       []float32 // [R, S, C]
	Y             []float32 // [N, OH, OW, C]

	// Z receives the convolution's output, for the backward pass. It may be nil if Y is kept and the activation [Activation.Clamps].
	Z []float32
	// Means [N, C] receives the mean of Y over each image, for squeeze-and-excitation. It may be nil.
	Means []float32
}

// Sandwiches reports whether a depthwise convolution can be that of a Sandwich.
func (g Conv) Sandwiches() bool { return g.centred() && (g.R == 3 || g.R == 5) }

func (s *Sandwich) check(function string) {
	g := s.Depthwise
	if !g.Sandwiches() || s.Z == nil && !s.After.act.Clamps() {
		panic(fmt.Sprintf("kernel: %s: not for the geometry %+v, or not without Z for %v", function, g, s.After.act))
	}
	s.Before.check(function, g.C)
	s.After.check(function, g.C)
	g.checkDepthwise(function, "X", "Filters", "Y or Z", s.X, s.Filters, s.kept())
}

// kept is the tensor from which the backward pass takes the slope of After's activation.
func (s *Sandwich) kept() []float32 {
	if s.Z != nil {
		return s.Z
	}
	return s.Y
}

func (s *Sandwich) work() int { return len(s.X) * (s.Depthwise.R*s.Depthwise.S + elementwise) }

// Forward overwrites Y, and Z and Means if they are there.
func (s *Sandwich) Forward(ws *Workspace) {
	const function = "Sandwich.Forward"
	g := s.Depthwise
	s.check(function)
	g.checkDepthwise(function, "X", "Filters", "Y", s.X, s.Filters, s.Y)
	if s.Means != nil {
		checkLen(function, "Means", len(s.Means), g.N*g.C)
	}
	ws.calls++
	ws.sandwichForward = sandwichForward{*s, g.filterBlocks(groupLanes(), s.Filters, false, ws), ws.calls}
	ws.do(&ws.sandwichForward, g.N, s.work())
	ws.sandwichForward = sandwichForward{}
}

// sandwichForward is Forward, image by image.
type sandwichForward struct {
	Sandwich
	filters []float32
	call    int // distinguishes its groups from those of others
}

func (s *sandwichForward) part(n int, ws *Workspace) {
	g := s.Depthwise
	sums, unused := grow(&ws.scratch, 2*g.C)[:g.C], ws.scratch[g.C:]
	for p := g.firstGroup(n, s.call, ws); p != nil; p = p.following(ws) {
		normPlanes(p.inputs(), p.of(s.Before.strips), s.Before.act, p.input(s.X), p.in.planes(1), unused)
		z := p.output(s.kept())
		depthwiseBand(g.R, p.blocks, p.out.rows, p.out.cols, p.in.values, p.windows, p.in.block, g.Stride, p.taps(s.filters),
			z.values, z.row, z.col, p.next(s.X), p.next(s.kept()))
		normPlanes(p.outputs(), p.of(s.After.strips), s.After.act, z, p.output(s.Y), sums[p.first:])
	}
	if oh, ow := g.Out(); s.Means != nil {
		for c, sum := range sums {
			s.Means[n*g.C+c] = sum / float32(oh*ow)
		}
	}
}

// GateGradient overwrites dGates [N, C] by the gradient of factors that Y is multiplied by, from the gradient dy of the product. It reads Z.
func (s *Sandwich) GateGradient(dy, dGates []float32, ws *Workspace) {
	const function = "Sandwich.GateGradient"
	g := s.Depthwise
	g.checkDepthwise(function, "X", "Filters", "Z", s.X, s.Filters, s.Z)
	checkLen(function, "dy", len(dy), len(s.Z))
	checkLen(function, "dGates", len(dGates), g.N*g.C)
	ws.sandwichGates = sandwichGates{*s, dy, dGates}
	ws.do(&ws.sandwichGates, g.N, len(s.Z)*elementwise)
	ws.sandwichGates = sandwichGates{}
}

// sandwichGates is GateGradient, image by image.
type sandwichGates struct {
	Sandwich
	dy, dGates []float32
}

func (s *sandwichGates) part(n int, _ *Workspace) {
	oh, ow := s.Depthwise.Out()
	c := s.Depthwise.C
	z, dy := s.Z[n*oh*ow*c:][:oh*ow*c], s.dy[n*oh*ow*c:]
	for first, lanes := 0, 0; first < c; first += lanes {
		lanes = bandWidth(min(c-first, lineWidth))
		x, y := planes{z[first:], 0, ow * c, c}, planes{dy[first:], 0, ow * c, c}
		dotPlanes(extent{lanes, 1, oh, ow}, s.After.strips[first/stripWidth:], s.After.act, x, y, s.dGates[n*c+first:])
	}
}

// SandwichGradients are the arguments and results of a Sandwich's backward pass.
type SandwichGradients struct {
	// DY is the gradient of Y. With squeeze-and-excitation it is that of Y times Gates [N, C], and DMeans [N, C] is the gradient of Means.
	DY, Gates, DMeans []float32

	DX       []float32 // overwritten by the gradient of X; at stride 1 it may be DY; nil: it is not wanted, nor is Before
	DFilters []float32 // overwritten

	// They are overwritten by the sums of the two norms, and FinishFixed or FinishBias follows. Before has been applied to DX already.
	Before, After *NormGradient
}

// Backward follows on Forward. Of its outputs it reads Z, or else Y.
func (s *Sandwich) Backward(d *SandwichGradients, ws *Workspace) {
	const function = "Sandwich.Backward"
	g := s.Depthwise
	s.check(function)
	g.checkDepthwise(function, "X", "DFilters", "DY", s.X, d.DFilters, d.DY)
	if d.Gates != nil {
		checkLen(function, "Gates or DMeans", min(len(d.Gates), len(d.DMeans)), g.N*g.C)
	}
	oh, ow := g.Out()
	d.After.begin(function, s.After, g.N*oh*ow, g.C, d.DY, d.DY)
	for i := range d.After.strips {
		d.After.strips[i].slope = noNorm[0].slope
	}
	b := &ws.sandwichBackward
	ws.calls++
	*b = sandwichBackward{Sandwich: *s, d: *d, call: ws.calls, total: grow(&ws.gathered, (g.R*g.S+4)*g.C)}
	if d.DX != nil {
		d.Before.begin(function, s.Before, g.N*g.H*g.W, g.C, d.DX, d.DX)
		d.Before.applied = true
		for i := range d.Before.strips {
			d.Before.strips[i].slope = d.Before.strips[i].scale
		}
		b.filters = g.filterBlocks(groupLanes(), s.scaled(s.Filters, grow(&ws.points, g.R*g.S*g.C), ws), true, ws)
	}
	clear(b.total)
	ws.do(b, g.N, 2*s.work())
	b.finish(ws)
	*b = sandwichBackward{}
}

// scaled overwrites y by filters times After's scale, and returns it.
func (s *Sandwich) scaled(filters, y []float32, ws *Workspace) []float32 {
	g := s.Depthwise
	scales := grow(&ws.scratch, g.C)
	for c := 0; c < g.C; c += stripWidth {
		*eightAt(scales, c) = s.After.strips[c/stripWidth].scale
	}
	ScaleChannels(1, g.R*g.S, g.C, filters, scales, y)
	return y
}

// sandwichBackward is Backward, image by image. It treats After's scale as a part of the filters, so it convolves the gradient of what After gives its activation.
type sandwichBackward struct {
	Sandwich
	d       SandwichGradients
	filters []float32 // scaled and turned
	total   []float32 // see split
	call    int       // distinguishes its groups from those of others
}

// sandwichSums are the sums over one image, or over all.
type sandwichSums struct {
	taps                    []float32 // the gradient of the scaled filters, in blocks
	after, before, products []float32 // [C]
	leaks                   []float32 // [C]: the gradient of After's slopes, if it is Leaky
}

func (b *sandwichBackward) split(v []float32) sandwichSums {
	c := b.Depthwise.C
	return sandwichSums{v[4*c:], v[:c], v[c : 2*c], v[2*c : 3*c], v[3*c : 4*c]}
}

func (b *sandwichBackward) part(n int, ws *Workspace) {
	g, d := b.Depthwise, &b.d
	kept := ws.keep(n, len(b.total))
	clear(kept)
	sums := b.split(kept)
	gates, spread, unused := b.gates(n, ws)
	for p := g.firstGroup(n, b.call, ws); p != nil; p = p.following(ws) {
		after := noNorm[:]
		if b.Z != nil {
			after = p.of(d.After.strips)
		}
		lay := func(dz planes) {
			normBackwardPlanes(p.outputs(), after, b.After.act, p.output(b.kept()), p.output(d.DY), dz,
				gates[p.first:], spread[p.first:], sums.after[p.first:], sums.leaks[p.first:])
		}
		lay(p.out.planes(1))
		normPlanes(p.inputs(), p.of(b.Before.strips), b.Before.act, p.input(b.X), p.in.planes(1), unused)
		depthwiseBandSums(g.R, p.blocks, p.out.rows, p.out.cols, p.in.values, p.windows, p.in.block, g.Stride,
			p.out.values, p.outRows, p.out.block, p.taps(sums.taps), p.next(b.kept()))
		if d.DX == nil {
			continue
		}
		dz, dx := &p.out, p.input(d.DX)
		if g.Stride > 1 { // with zeros between its pixels, the gradient is convolved as at stride 1
			dz = &p.sparse
			lay(dz.planes(g.Stride))
		}
		depthwiseBand(g.R, p.blocks, g.H, g.W, dz.values, p.allWindows, dz.block, 1, p.taps(b.filters), dx.values, dx.row, dx.col, p.next(b.X), p.next(d.DY))
		normBackwardPlanes(p.inputs(), p.of(d.Before.strips), b.Before.act, p.input(b.X), dx, dx, groupOnes[:], groupZeros[:], sums.before[p.first:], sums.products[p.first:])
	}
}

// gates returns what DY is multiplied by in image n, what is then added to it, and room for sums that nobody reads.
func (b *sandwichBackward) gates(n int, ws *Workspace) (gates, spread, unused []float32) {
	oh, ow := b.Depthwise.Out()
	c := b.Depthwise.C
	v := grow(&ws.scratch, 3*c)
	gates, spread, unused = v[:c], v[c:2*c], v[2*c:]
	for i := range c {
		gates[i], spread[i] = 1, 0
		if b.d.Gates != nil {
			gates[i], spread[i] = b.d.Gates[n*c+i], b.d.DMeans[n*c+i]/float32(oh*ow)
		}
	}
	return gates, spread, unused
}

func (b *sandwichBackward) then(_ int, sums []float32, s some) { addKept(1, sums, b.total, s) }

func (b *sandwichBackward) width() int { return b.Depthwise.C }

// finish hands on the sums. The convolution's output y may be gone, but After needs only the sum of dz * y over the pixels, and that is the sum
// of the filter times its gradient over the taps.
func (b *sandwichBackward) finish(ws *Workspace) {
	g, d, sums := b.Depthwise, &b.d, b.split(b.total)
	g.filterOf(groupLanes(), sums.taps, d.DFilters)
	for first := 0; first < g.C; first += sumsWidth {
		var products [sumsWidth]float64
		n := min(sumsWidth, g.C-first)
		dotRows(g.R*g.S, n, g.C, b.Filters[first:], d.DFilters[first:], &products)
		for k, sum := range sums.after[first:][:n] {
			after, i := of(d.After.strips, first+k)
			after.sums[i], after.products[i] = float64(sum), products[k]-float64(float64(sum)*float64(after.mean[i]))
			if b.After.act == Leaky {
				after.products[i] = float64(sums.leaks[first+k])
			}
		}
	}
	b.scaled(d.DFilters, d.DFilters, ws)
	for c := 0; c < g.C && d.DX != nil; c++ {
		before, i := of(d.Before.strips, c)
		before.sums[i], before.products[i] = float64(sums.before[c]), float64(sums.products[c])
	}
}
