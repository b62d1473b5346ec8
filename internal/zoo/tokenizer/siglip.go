package tokenizer

import (
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
)

// siglip is transformers' SiglipTokenizer, which reads spiece.model. The tokenizer.json next to that file keeps "/", "<" and ">", and is not what
// AutoTokenizer reads.
type siglip struct {
	*config
	model  *unigram
	tokens []token
	skip   int // how many ids the unknown token's content has as ordinary text
}

func openSigLIP(f folder, c *config) (*Tokenizer, error) {
	data, err := f.bytes(piecesFile)
	if err != nil {
		return nil, err
	}
	model, err := parseUnigram(data)
	if err != nil {
		return nil, err
	}
	c.End.fallback(token{Content: "</s>"})
	c.Pad.fallback(token{Content: "</s>"})
	c.Unknown.fallback(token{Content: "<unk>"})
	roles := []*token{&c.End, &c.Pad, &c.Unknown}
	for _, t := range roles {
		t.StripLeft, t.StripRight = true, true
	}
	tokens, err := c.added(nil, model.ids, roles...)
	if err != nil {
		return nil, err
	}
	s := &siglip{config: c, model: model, tokens: tokens, skip: len(model.encode(c.Unknown.Content))}
	t := &Tokenizer{encode: s.encode, pad: c.Pad.ID, unknown: model.unknown}
	if model.bytes != nil {
		t.unknown = -1
	}
	return t, nil
}

func (s *siglip) encode(text string) []int {
	ids := around(wordStart+strings.ReplaceAll(text, wordStart, " "), s.tokens, s.plain)
	if len(ids) > 0 && ids[len(ids)-1] == s.End.ID {
		return ids
	}
	return append(ids, s.End.ID)
}

// plain encodes text without added tokens. SentencePiece starts every text with a space, so transformers puts other text in front and drops its ids.
func (s *siglip) plain(text string) []int {
	if s.LowerCase {
		text = cases.Lower(language.Und).String(text)
	}
	text = strings.Map(func(r rune) rune {
		if r <= unicode.MaxASCII && (unicode.IsPunct(r) || unicode.IsSymbol(r)) {
			return -1
		}
		return r
	}, text)
	ids := s.model.encode(s.Unknown.Content + strings.Join(strings.FieldsFunc(text, isSpace), " "))
	if len(ids) < s.skip {
		return ids
	}
	return ids[s.skip:]
}
