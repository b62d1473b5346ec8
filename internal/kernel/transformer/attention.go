package transformer

import "fmt"

// AttentionLayer is a prepared [Attention]. It is immutable, and may be shared by goroutines.
type AttentionLayer struct {
	attention          Attention
	width, inner, head int // channels of a token, of all heads, and of one
}

// Prepare returns the layer, which refers to the weights.
func (a Attention) Prepare(quantized bool) *AttentionLayer {
	width, inner := a.Query.In, a.Query.Out
	a.Norm.check(width)
	a.Query.check("Query", width, inner)
	a.Key.check("Key", width, inner)
	a.Value.check("Value", width, inner)
	a.Out.check("Out", inner, width)
	if a.Heads < 1 || inner%a.Heads != 0 {
		panic(fmt.Sprintf("transformer: %d channels do not make %d heads", inner, a.Heads))
	}
	checkLen("Sin", a.Sin, len(a.Cos))
	a.Gain = gainOf(a.Gain, width)
	return &AttentionLayer{attention: a, width: width, inner: inner, head: inner / a.Heads}
}

// groupTokens bounds the tokens whose queries, keys and values are in memory at once, unless one image has more. Strips run across the images of a
// group, so only its last one is padded.
var groupTokens = 1100

// Forward computes y [images, queries, width], the first tokens of each image, from x [images, tokens, width]. A token's result does not depend on
// queries. y may be x if queries == tokens.
func (l *AttentionLayer) Forward(images, tokens, queries int, x, y []float32, ws *Workspace) {
	if queries < 1 || queries > tokens || len(l.attention.Cos) > tokens*l.head {
		panic(fmt.Sprintf("transformer: %d queries and %d rotary positions for %d tokens", queries, len(l.attention.Cos)/l.head, tokens))
	}
	checkLen("x", x, images*tokens*l.width)
	checkLen("y", y, images*queries*l.width)
	group := max(groupTokens/tokens, 1)
	for first := 0; first < images; first += group {
		n := min(group, images-first)
		ws.attention = attentionTask{
			AttentionLayer: l, images: n, tokens: tokens, queries: queries,
			x: x[first*tokens*l.width:][:n*tokens*l.width],
			y: y[first*queries*l.width:][:n*queries*l.width],
			q: newStrips(&ws.q, stripsFor(n*queries), l.inner),
			k: newStrips(&ws.k, stripsFor(n*tokens), l.inner),
			v: newStrips(&ws.v, stripsFor(n*tokens), l.inner),
		}
		ws.attention.run(ws)
	}
	ws.attention = attentionTask{}
}

// attentionTask is the forward pass for a group of images.
type attentionTask struct {
	*AttentionLayer
	images, tokens, queries int
	x, y                    []float32
	asking                  []float32 // the rows of x that y has
	q, k, v                 strips    // a head's result replaces its queries
}

// The steps of attention. Their parts are strips, except for attending, where they are the heads of each image.
const (
	projectingTokens step = iota
	projectingQueries
	attending
	projectingResults
)

func (t *attentionTask) run(ws *Workspace) {
	product := lanes * t.width * t.inner
	t.asking = t.x
	ws.divide(t, projectingTokens, t.k.count, 3*product)
	if t.queries < t.tokens {
		size := t.queries * t.width
		for image := range t.images {
			copy(t.y[image*size:][:size], t.x[image*t.tokens*t.width:])
		}
		t.asking = t.y
		ws.divide(t, projectingQueries, t.q.count, product)
	}
	ws.divide(t, attending, t.images*t.attention.Heads, 2*max(t.queries, lanes)*t.tokens*t.head)
	ws.divide(t, projectingResults, t.q.count, product)
}

func (t *attentionTask) do(step step, from, to int, s *scratch) {
	a := &t.attention
	if step == attending {
		for i := from; i < to; i++ {
			t.attend(i/a.Heads, i%a.Heads, s)
		}
		return
	}
	for from < to {
		n, at := chunk(to-from, chunkStrips(t.width)), from*lanes*t.width
		m := newStrips(&s.input, n, t.width)
		switch step {
		case projectingTokens:
			a.Norm.load(m, t.x[at:])
			a.Key.project(t.k.some(from, n), m, 0, 0, s)
			a.Value.project(t.v.some(from, n), m, 0, 0, s)
			if t.queries == t.tokens {
				a.Query.project(t.q.some(from, n), m, 0, 0, s)
			}
		case projectingQueries:
			a.Norm.load(m, t.asking[at:])
			a.Query.project(t.q.some(from, n), m, 0, 0, s)
		case projectingResults:
			a.Out.project(m, t.q.some(from, n), 0, 0, s)
			m.addTo(t.y[at:], t.asking[at:], a.Gain)
		}
		from += n
	}
}
