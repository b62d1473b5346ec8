package transformer

// MLPLayer is a prepared [MLP]. It is immutable, and may be shared by goroutines.
type MLPLayer struct {
	norm           Norm
	up, gate, down linear
	act            Activation
	gain           []float32

	ofInput, ofHidden *quantizer
	exact             int       // leading tokens
	float             *MLPLayer // for these
}

// hiddenBand is how many hidden channels are computed, activated and summed at a time, so that they stay in the L2 cache.
const hiddenBand = 6 * mixed

// Prepare returns the layer, which refers to the weights.
func (m MLP) Prepare(p Precision) *MLPLayer {
	width, hidden := m.Up.In, m.Up.Out
	m.Norm.check(width)
	m.Up.check("Up", width, hidden)
	m.Down.check("Down", hidden, width)
	if m.Gate.Weight != nil {
		m.Gate.check("Gate", width, hidden)
	}
	l := &MLPLayer{norm: m.Norm, up: linear{Linear: m.Up}, gate: linear{Linear: m.Gate}, down: linear{Linear: m.Down}, act: m.Act, gain: gainOf(m.Gain, width)}
	if p == Float32 || !quantizes() {
		return l
	}
	q := *l
	q.exact, q.float = m.Exact, l
	q.quantize(p)
	return &q
}

func (l *MLPLayer) quantize(p Precision) {
	readers := []reader{{&l.up, 1, ones(l.up.Out)}}
	hidden := plainInput(l.down.In)
	hidden.band = hiddenBand
	if l.gate.Weight != nil {
		readers = append(readers, reader{&l.gate, 1, ones(l.gate.Out)})
	} else {
		hidden.mean = -0.05 // most units are off, and so a little below zero
	}
	l.ofInput, l.ofHidden = l.norm.fold().quantize(p, readers...), hidden.quantize(p, reader{&l.down, 1, l.gain})
}

// Forward computes y from x, both [rows, width]. y may be x. The rows belong to no image, so none is exact.
func (l *MLPLayer) Forward(rows int, x, y []float32, ws *Workspace) {
	size := rows * l.up.In
	checkLen("x", x, size)
	checkLen("y", y, size)
	l.post(&ws.mlp[0], x[:size], y[:size], ws)
	ws.finish(2 * lanes * l.up.In * l.up.Out)
	clear(ws.mlp[:])
}

// ForwardImages is Forward for x and y [images, tokens, width], with the exact tokens in float32.
func (l *MLPLayer) ForwardImages(images, tokens int, x, y []float32, ws *Workspace) {
	switch size := images * tokens * l.up.In; {
	case l.exact <= 0:
		l.Forward(images*tokens, x, y, ws)
	case l.exact >= tokens:
		l.float.Forward(images*tokens, x, y, ws)
	default:
		checkLen("x", x, size)
		checkLen("y", y, size)
		exact := copyFirstRows(grow(&ws.exact, images*l.exact*l.up.In), x[:size], images)
		l.float.post(&ws.mlp[1], exact, exact, ws)
		l.Forward(images*tokens, x, y, ws)
		copyFirstRows(y[:size], exact, images)
	}
}

// mlpTask has one step, whose parts are strips.
type mlpTask struct {
	*MLPLayer
	x, y []float32
}

func (l *MLPLayer) post(t *mlpTask, x, y []float32, ws *Workspace) {
	*t = mlpTask{l, x, y}
	ws.post(t, 0, stripsFor(len(x)/l.up.In), l.ofInput.grain())
}

func (t *mlpTask) do(_ step, from, to int, s *scratch) {
	n, at := to-from, from*lanes*t.up.In
	input, output := t.norm.read(t.x[at:], n, t.ofInput, s), newStrips(&s.output, n, t.up.In)
	for first := 0; first < t.up.Out; first += hiddenBand {
		t.down.project(output, t.ofHidden.apply(t.hidden(input, first, s), first, s), 0, first, s)
	}
	output.addTo(t.y[at:], t.x[at:], t.gain)
}

// hidden computes the next band of hidden channels.
func (l *MLPLayer) hidden(input strips, first int, s *scratch) strips {
	hidden := newStrips(&s.hidden, input.count, min(hiddenBand, l.up.Out-first))
	l.up.project(hidden, input, first, 0, s)
	if l.gate.Weight == nil {
		for i := range hidden.count {
			activate(hidden.strip(i), l.act)
		}
		return hidden
	}
	gate := newStrips(&s.gate, hidden.count, hidden.channels)
	l.gate.project(gate, input, first, 0, s)
	for i := range gate.count {
		activate(gate.strip(i), l.act)
		multiplyLines(hidden.strip(i), gate.strip(i), lanes)
	}
	return hidden
}
