package tokenizer

import (
	"slices"
	"strings"
	"unicode/utf8"
)

// wordStart stands for a space in SentencePiece's vocabularies.
const wordStart = "\u2581"

// unknownPenalty is how far the score of an unknown character is below the lowest of the vocabulary.
const unknownPenalty = 10

// unigram is SentencePiece's unigram model (Kudo 2018): a text is cut into the pieces with the highest sum of log probabilities.
type unigram struct {
	characters charMap
	ids        map[string]int // of all pieces
	pieces     []piece
	longest    int     // bytes of the longest normal piece
	lowest     float32 // score of a normal piece
	unknown    int
	bytes      []int // the ids that spell an unknown character byte by byte; nil: it is unknown
}

type piece struct {
	score float32
	kind  uint64
}

func (u *unigram) encode(text string) []int {
	text = u.normalize(text)
	best := u.segment(text)
	var ids []int // from the end
	for end := len(text); end > 0; end = best[end].start {
		switch s := best[end]; {
		case s.id != u.unknown:
			ids = append(ids, s.id)
		case u.bytes != nil:
			for i := end - 1; i >= s.start; i-- {
				ids = append(ids, u.bytes[text[i]])
			}
		case len(ids) == 0 || ids[len(ids)-1] != u.unknown: // a run of unknown characters is one token
			ids = append(ids, u.unknown)
		}
	}
	slices.Reverse(ids)
	return ids
}

// normalize maps the characters, and starts each word with wordStart in place of any spaces.
func (u *unigram) normalize(text string) string {
	var b strings.Builder
	for word := range strings.SplitSeq(u.characters.apply(text), " ") {
		if word != "" {
			b.WriteString(wordStart + word)
		}
	}
	return strings.TrimRight(b.String(), wordStart)
}

// step is the last piece of the best segmentation of a prefix.
type step struct {
	start, id int
	score     float32 // of the whole prefix
	reached   bool
}

// segment returns the best step for each length of prefix, by Viterbi's algorithm. Of equal scores the first wins.
func (u *unigram) segment(text string) []step {
	best := make([]step, len(text)+1)
	offer := func(start, end, id int, score float32) {
		if sum := best[start].score + score; !best[end].reached || sum > best[end].score {
			best[end] = step{start, id, sum, true}
		}
	}
	for start := range text {
		_, size := utf8.DecodeRuneInString(text[start:])
		known := false
		for end := start + size; end <= min(len(text), start+u.longest); end++ {
			if id, ok := u.ids[text[start:end]]; ok && u.pieces[id].kind == normalPiece {
				offer(start, end, id, u.pieces[id].score)
				known = known || end == start+size
			}
		}
		if !known {
			offer(start, start+size, u.unknown, u.lowest-unknownPenalty)
		}
	}
	return best
}
