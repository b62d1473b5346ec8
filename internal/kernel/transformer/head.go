package transformer

import "math"

// attend replaces the queries of one head of one image by what they attend to. The strips at the image's ends also hold tokens of its neighbours, which
// other goroutines may be working on.
func (t *attentionTask) attend(image, head int, s *scratch) {
	keys, values := t.keysAndValues(image, head, s)
	all, skipped := t.span(t.q, image*t.queries, t.queries, head)
	scale := float32(math.Log2E / math.Sqrt(float64(t.head)))
	for i, n := 0, 0; i < all.count; i += n {
		n = nextTile(all.count-i, floatStrips)
		own := all.some(i, n)
		token := func(strip int) int { return (i+strip)*lanes - skipped } // in the first lane
		q, scores := newStrips(&s.queries, own.count, t.head), newStrips(&s.scores, own.count, t.tokens)
		for j := range q.count {
			clear(q.strip(j))
			copyLanes(q.strip(j), own.strip(j), -token(j), t.queries-token(j))
			for lane := range lanes {
				t.rotate(q.strip(j)[lane:], lanes, token(j)+lane)
			}
		}
		multiply(scores, keys, q, false, s)
		for j := range scores.count {
			t.mask(scores.strip(j), token(j), float32(math.Inf(-1)))
			softmax(scores.strip(j), s.inverses[j*lanes:][:lanes], scale)
			t.mask(scores.strip(j), token(j), 0)
		}
		multiply(q, values, scores, false, s)
		for j := range q.count {
			multiplyLines(q.strip(j), s.inverses[j*lanes:][:lanes], 0)
			copyLanes(own.strip(j), q.strip(j), -token(j), t.queries-token(j))
		}
	}
}

// span returns a head's channels of the strips that hold n tokens from the first on, and how many other tokens precede these.
func (t *attentionTask) span(m strips, first, n, head int) (_ strips, skipped int) {
	skipped = first % lanes
	return m.some(first/lanes, stripsFor(skipped+n)).band(head*t.head, t.head), skipped
}

// keysAndValues copies out a head's keys [tokens, channels] and values [channels, tokens].
func (t *attentionTask) keysAndValues(image, head int, s *scratch) (keys, values matrix) {
	k, skipped := t.span(t.k, image*t.tokens, t.tokens, head)
	v, _ := t.span(t.v, image*t.tokens, t.tokens, head)
	keys = matrix{values: grow(&s.keys, k.count*lanes*t.head), stride: t.head}
	values.stride = (v.count | 1) * lanes
	values.values = grow(&s.values, t.head*values.stride)
	for i := range k.count {
		fromStrip(keys.values[i*lanes*t.head:], k.strip(i), t.head)
		strip := v.strip(i)
		for c := range t.head {
			moved := line(strip[c*lanes:])
			*(*line)(values.values[c*values.stride+i*lanes:]) = moved
		}
	}
	keys, values = keys.from(skipped, 0), values.from(0, skipped)
	for token := range t.tokens {
		t.rotate(keys.values[token*t.head:], 1, token)
	}
	return keys, values
}

// rotate applies a token's rotary position, if it has one, to a query or key whose channels are step apart.
func (t *attentionTask) rotate(v []float32, step, token int) {
	if at := len(t.cos) - (t.tokens-token)*t.head; at >= 0 && token < t.tokens {
		rotate(v, step, t.cos[at:][:t.head], t.sin[at:][:t.head])
	}
}

func rotate(v []float32, step int, cos, sin []float32) {
	half := len(cos) / 2
	for i := range half {
		j := half + i
		a, b := v[i*step], v[j*step]
		v[i*step], v[j*step] = float32(a*cos[i])-float32(b*sin[i]), float32(b*cos[j])+float32(a*sin[j])
	}
}

// mask overwrites the scores of keys that follow their query, if attention is causal. token is the query in the first lane.
func (t *attentionTask) mask(scores []float32, token int, with float32) {
	if !t.causal {
		return
	}
	for key := max(token+1, 1); key < t.tokens; key++ {
		for lane := range min(key-token, lanes) {
			scores[key*lanes+lane] = with
		}
	}
}
