package transformer

import (
	"fmt"
	"slices"
)

// AttentionLayer is a prepared [Attention]. It is immutable, and may be shared by goroutines.
type AttentionLayer struct {
	norm                   Norm
	query, key, value, out linear
	gain, cos, sin         []float32
	causal                 bool
	heads                  int
	width, inner, head     int // channels of a token, of all heads, and of one

	ofInput, ofResults *quantizer
	ofHeads            *quantizer      // It rounds queries and keys. Its factors make the mixing a rotation.
	exact              int             // leading tokens
	float              *AttentionLayer // for these
}

// Prepare returns the layer, which refers to the weights.
func (a Attention) Prepare(p Precision) *AttentionLayer {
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
	l := &AttentionLayer{
		norm: a.Norm, query: linear{Linear: a.Query}, key: linear{Linear: a.Key}, value: linear{Linear: a.Value}, out: linear{Linear: a.Out},
		gain: gainOf(a.Gain, width), cos: a.Cos, sin: a.Sin, causal: a.Causal, heads: a.Heads, width: width, inner: inner, head: inner / a.Heads,
	}
	if p == Float32 || !quantizes() {
		return l
	}
	q := *l
	q.exact, q.float = max(a.Exact, 0), l
	q.quantize(p)
	return &q
}

func (l *AttentionLayer) quantize(p Precision) {
	// Errors in queries and keys matter less than those in values, as measured on DINOv2 and SigLIP.
	each, results := ones(l.inner), plainInput(l.inner)
	results.sizes = l.value.rowSquares(l.norm.Scale)
	l.ofInput = l.norm.fold().quantize(p, reader{&l.query, 0.15, each}, reader{&l.key, 0.15, each}, reader{&l.value, 1, each})
	l.ofResults = results.quantize(p, reader{&l.out, 1, l.gain})
	if p == CoarseInt8 {
		l.ofHeads = &quantizer{slices.Repeat([]float32{0.125}, padded(l.head)), make([]float32, padded(l.head)), true}
	}
}

// groupTokens bounds the tokens whose queries, keys and values are in memory at once, unless one image has more. Strips run across the images of a
// group, so only its last one is padded.
const groupTokens = 2100

// Forward computes y [images, queries, width], the first tokens of each image, from x [images, tokens, width]. A token's result does not depend on
// queries. y may be x if queries == tokens.
func (l *AttentionLayer) Forward(images, tokens, queries int, x, y []float32, ws *Workspace) {
	if queries < 1 || queries > tokens || len(l.cos) > tokens*l.head || l.exact > tokens {
		panic(fmt.Sprintf("transformer: %d queries, %d rotary positions and %d exact tokens of %d", queries, len(l.cos)/l.head, l.exact, tokens))
	}
	checkLen("x", x, images*tokens*l.width)
	checkLen("y", y, images*queries*l.width)
	group := max(groupTokens/tokens, 1)
	for first := 0; first < images; first += group {
		n := min(group, images-first)
		l.forward(n, tokens, queries, x[first*tokens*l.width:][:n*tokens*l.width], y[first*queries*l.width:][:n*queries*l.width], ws)
	}
}

// forward computes a group of images. The exact tokens have products of their own, but attend along with the others.
func (l *AttentionLayer) forward(images, tokens, queries int, x, y []float32, ws *Workspace) {
	all, exact, product := &ws.attention[0], &ws.attention[1], lanes*l.width*l.inner
	if l.exact > 0 {
		rows := copyFirstRows(grow(&ws.exact, images*l.exact*l.width), x, images)
		exact.begin(l.float, images, l.exact, l.exact, rows, rows, ws)
	}
	all.begin(l, images, tokens, queries, x, y, ws)
	ws.finish(3 * product)
	copyFirstTokens(images, all.q, queries, exact.q, l.exact)
	copyFirstTokens(images, all.k, tokens, exact.k, l.exact)
	copyFirstTokens(images, all.v, tokens, exact.v, l.exact)

	ws.post(all, attending, images*l.heads, grain{l.heads, 1})
	ws.finish(2 * max(queries, lanes) * tokens * l.head)

	if l.exact > 0 {
		copyFirstTokens(images, exact.q, l.exact, all.q, queries)
		ws.post(exact, projectingResults, exact.q.count, exact.ofResults.grain())
	}
	ws.post(all, projectingResults, all.q.count, l.ofResults.grain())
	ws.finish(product)
	copyFirstRows(y, ws.exact[:images*l.exact*l.width], images)
	*all, *exact = attentionTask{memory: all.memory}, attentionTask{memory: exact.memory}
}

// attentionTask is the forward pass for a group of images.
type attentionTask struct {
	*AttentionLayer
	images, tokens, queries int
	x, y                    []float32
	asking                  []float32 // the rows of x that y has
	q, k, v                 strips    // a head's result replaces its queries
	memory                  [3][]float32
}

// The steps of attention. Their parts are strips, except for attending, where they are the heads of each image.
const (
	projectingTokens step = iota
	projectingQueries
	attending
	projectingResults
)

// begin posts the computation of queries, keys and values.
func (t *attentionTask) begin(l *AttentionLayer, images, tokens, queries int, x, y []float32, ws *Workspace) {
	t.AttentionLayer, t.images, t.tokens, t.queries, t.x, t.y, t.asking = l, images, tokens, queries, x, y, x
	t.q = newStrips(&t.memory[0], stripsFor(images*queries), l.inner)
	t.k = newStrips(&t.memory[1], stripsFor(images*tokens), l.inner)
	t.v = newStrips(&t.memory[2], stripsFor(images*tokens), l.inner)
	ws.post(t, projectingTokens, t.k.count, l.ofInput.grain())
	if queries < tokens {
		t.asking = copyFirstRows(y, x, images)
		ws.post(t, projectingQueries, t.q.count, l.ofInput.grain())
	}
}

func (t *attentionTask) do(step step, from, to int, s *scratch) {
	switch n, at := to-from, from*lanes*t.width; step {
	case projectingTokens:
		input := t.norm.read(t.x[at:], n, t.ofInput, s)
		t.key.project(t.k.some(from, n), input, 0, 0, s)
		t.value.project(t.v.some(from, n), input, 0, 0, s)
		if t.queries == t.tokens {
			t.query.project(t.q.some(from, n), input, 0, 0, s)
		}
	case projectingQueries:
		t.query.project(t.q.some(from, n), t.norm.read(t.asking[at:], n, t.ofInput, s), 0, 0, s)
	case attending:
		for i := from; i < to; i++ {
			t.attend(i, min(i+1, to-1), s)
		}
	case projectingResults:
		output := newStrips(&s.output, n, t.width)
		t.out.project(output, t.ofResults.apply(t.q.some(from, n), 0, s), 0, 0, s)
		output.addTo(t.y[at:], t.asking[at:], t.gain)
	}
}
