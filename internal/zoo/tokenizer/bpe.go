package tokenizer

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// wordEnd marks the last token of a word.
const wordEnd = "</w>"

// bpe is byte-pair encoding (Sennrich et al. 2016) of a word's bytes: neighbours are merged in the order in which the merges were learned.
type bpe struct {
	inner, last [256]int // the ids of a byte within a word and at its end
	complete    bool     // all bytes have ids
	ranks       map[[2]int]int
	merged      []int // the id that the merge of each rank gives
}

func newBPE(vocab map[string]int, merges []pair, unknown int) (*bpe, error) {
	m := &bpe{complete: true, ranks: make(map[[2]int]int, len(merges))}
	used := make(map[int]bool, len(vocab))
	for _, id := range vocab {
		if id < 0 {
			return nil, fmt.Errorf("a token has the id %d", id)
		}
	}
	for b, symbol := range byteSymbols() {
		for text, to := range map[string]*int{symbol: &m.inner[b], symbol + wordEnd: &m.last[b]} {
			id, ok := vocab[text]
			if !ok {
				id, m.complete = unknown, false
			}
			*to, used[id] = id, true
		}
	}
	for rank, p := range merges {
		left, ok1 := vocab[p[0]]
		right, ok2 := vocab[p[1]]
		both, ok3 := vocab[p[0]+p[1]]
		if !ok1 || !ok2 || !ok3 {
			return nil, fmt.Errorf("merge %d, of %q and %q, is not in the vocabulary", rank+1, p[0], p[1])
		}
		m.ranks[[2]int{left, right}], m.merged, used[both] = rank, append(m.merged, both), true
	}
	if len(used)+maxUnreachable < len(vocab) {
		return nil, errors.New("the merges do not cover the vocabulary")
	}
	return m, nil
}

// maxUnreachable is how many tokens of a vocabulary may be neither a byte nor a merge: the special ones. More mean that the merges are cut short.
const maxUnreachable = 16

// byteSymbols are the characters that represent bytes in a vocabulary. Visible Latin-1 characters represent themselves, and the other bytes are numbered
// from U+0100.
func byteSymbols() (symbols [256]string) {
	next := rune(0x100)
	for b := range rune(256) {
		if b <= ' ' || 0x7f <= b && b <= 0xa0 || b == 0xad {
			symbols[b] = string(next)
			next++
		} else {
			symbols[b] = string(b)
		}
	}
	return symbols
}

// encode takes a word that is not empty.
func (m *bpe) encode(word string) []int {
	const none = math.MaxInt
	ids := make([]int, len(word))
	for i := range ids {
		ids[i] = m.inner[word[i]]
	}
	ids[len(word)-1] = m.last[word[len(word)-1]]
	rank := func(i int) int { // of the merge of tokens i and i+1
		if i+1 < len(ids) {
			if r, ok := m.ranks[[2]int{ids[i], ids[i+1]}]; ok {
				return r
			}
		}
		return none
	}
	ranks := make([]int, len(ids))
	for i := range ranks {
		ranks[i] = rank(i)
	}
	for first := slices.Min(ranks); first != none; first = slices.Min(ranks) {
		i := slices.Index(ranks, first)
		ids, ranks = slices.Replace(ids, i, i+2, m.merged[first]), slices.Delete(ranks, i, i+1)
		ranks[i] = rank(i)
		if i > 0 {
			ranks[i-1] = rank(i - 1)
		}
	}
	return ids
}
