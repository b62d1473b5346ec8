package transformer

import (
	"math"
	"slices"
)

// attend replaces the queries of a part, one head of one image, by what they attend to. The strips at the image's ends also hold tokens of its neighbours, which
// other goroutines may be working on. Meanwhile the next part is fetched into the cache.
func (t *attentionTask) attend(part, next int, s *scratch) {
	image, head := part/t.heads, part%t.heads
	keys, values := t.keysAndValues(image, head, s)
	t.roundKeys(keys, s)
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
			t.rotate(q.strip(j), token(j), lanes, 1, lanes)
		}
		if t.ofHeads != nil {
			multiplyIntegers(scores, &s.roundedKeys, 0, t.ofHeads.apply(q, 0, s), false)
		} else {
			multiply(scores, keys, q, false, s)
		}
		for j := range scores.count {
			t.mask(scores.strip(j), token(j), float32(math.Inf(-1)))
			softmax(scores.strip(j), s.inverses[j*lanes:][:lanes], scale, t.ahead(t.q, t.queries, next, i+j), t.ahead(t.k, t.tokens, next, i+j), t.ahead(t.v, t.tokens, next, i+j))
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

// ahead returns a strip of a part, or its last one.
func (t *attentionTask) ahead(m strips, tokens, part, strip int) []float32 {
	m, _ = t.span(m, part/t.heads*tokens, tokens, part%t.heads)
	return m.strip(min(strip, m.count-1))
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
		spreadLines(values.values[i*lanes:], v.strip(i), values.stride)
	}
	keys, values = keys.from(skipped, 0), values.from(0, skipped)
	t.rotate(keys.values, 0, t.tokens, t.head, 1)
	return keys, values
}

// roundKeys makes a head's keys the weights of a quantized product, if the scores are in int8.
func (t *attentionTask) roundKeys(keys matrix, s *scratch) {
	if t.ofHeads == nil {
		return
	}
	rows, blocks := stripsFor(t.tokens)*lanes, padded(t.head)/blockChannels
	words := slices.Grow(s.roundedKeys.words[:0], rows*blocks*blockWords)[:rows*blocks*blockWords]
	s.roundedKeys = integers{words, grow(&s.keyScales, rows), grow(&s.keyBias, rows), true}
	clear(s.roundedKeys.bias)
	t.ofHeads.fill(&s.roundedKeys, &Linear{In: t.head, Out: t.tokens, Weight: keys.values}, 0, t.head, s)
}

// rotate applies rotary positions to those of n queries or keys that have one. v starts with the token first, and has the given strides.
func (t *attentionTask) rotate(v []float32, first, n, tokenStride, channelStride int) {
	plain := t.tokens - len(t.cos)/t.head
	for token := max(first, plain); token < min(first+n, t.tokens); token++ {
		at := (token - plain) * t.head
		rotate(v[(token-first)*tokenStride:], channelStride, t.cos[at:][:t.head], t.sin[at:][:t.head])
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
