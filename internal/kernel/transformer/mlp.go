package transformer

// MLPLayer is a prepared [MLP]. It is immutable, and may be shared by goroutines.
type MLPLayer struct{ mlp MLP }

// Prepare returns the layer, which refers to the weights.
func (m MLP) Prepare(quantized bool) *MLPLayer {
	width, hidden := m.Up.In, m.Up.Out
	m.Norm.check(width)
	m.Up.check("Up", width, hidden)
	m.Down.check("Down", hidden, width)
	if m.Gate.Weight != nil {
		m.Gate.check("Gate", width, hidden)
	}
	m.Gain = gainOf(m.Gain, width)
	return &MLPLayer{m}
}

// Forward computes y from x, both [rows, width]. y may be x.
func (l *MLPLayer) Forward(rows int, x, y []float32, ws *Workspace) {
	width := l.mlp.Up.In
	checkLen("x", x, rows*width)
	checkLen("y", y, rows*width)
	ws.mlp = mlpTask{l, x[:rows*width], y[:rows*width]}
	ws.divide(&ws.mlp, 0, stripsFor(rows), 2*lanes*width*l.mlp.Up.Out)
	ws.mlp = mlpTask{}
}

// mlpTask has one step, whose parts are strips.
type mlpTask struct {
	*MLPLayer
	x, y []float32
}

func (t *mlpTask) do(_ step, from, to int, s *scratch) {
	m := &t.mlp
	width := m.Up.In
	for from < to {
		n, at := chunk(to-from, chunkStrips(width)), from*lanes*width
		input, output := newStrips(&s.input, n, width), newStrips(&s.output, n, width)
		m.Norm.load(input, t.x[at:])
		for first := 0; first < m.Up.Out; first += T3 {
			m.Down.project(output, t.hidden(input, first, s), 0, first, s)
		}
		output.addTo(t.y[at:], t.x[at:], m.Gain)
		from += n
	}
}

// hidden computes the next band of hidden channels.
func (l *MLPLayer) hidden(input strips, first int, s *scratch) strips {
	m := &l.mlp
	hidden := newStrips(&s.hidden, input.count, min(T3, m.Up.Out-first))
	m.Up.project(hidden, input, first, 0, s)
	if m.Gate.Weight == nil {
		for i := range hidden.count {
			activate(hidden.strip(i), m.Act)
		}
		return hidden
	}
	gate := newStrips(&s.gate, hidden.count, hidden.channels)
	m.Gate.project(gate, input, first, 0, s)
	for i := range gate.count {
		activate(gate.strip(i), m.Act)
		multiplyLines(hidden.strip(i), gate.strip(i), lanes)
	}
	return hidden
}
