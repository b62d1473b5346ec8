package tokenizer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"pupil/internal/base/schema"
)

// clip is transformers' CLIPTokenizer, which takes only the vocabulary and the merges from its files.
type clip struct {
	*config
	model           *bpe
	raw, normalized []token
}

const (
	clipStart = "<|startoftext|>"
	clipEnd   = "<|endoftext|>"
)

// clipWord finds the words of a text whose only white space is U+0020.
var clipWord = regexp.MustCompile(`<\|(?:start|end)oftext\|>|'(?:s|t|re|ve|m|ll|d)|\p{L}+|\p{N}|[^ \p{L}\p{N}]+`)

func openCLIP(f folder, c *config) (*Tokenizer, error) {
	files, err := readBPE(f)
	if err != nil {
		return nil, err
	}
	c.Start.fallback(token{Content: clipStart})
	for _, t := range []*token{&c.End, &c.Pad, &c.Unknown} {
		t.fallback(token{Content: clipEnd})
	}
	tokens, err := c.added(files.Added, files.Model.Vocab, &c.Start, &c.End, &c.Pad, &c.Unknown)
	if err != nil {
		return nil, err
	}
	k := &clip{config: c}
	if k.model, err = newBPE(files.Model.Vocab, files.Model.Merges, c.Unknown.ID); err != nil {
		return nil, broken(files.name, err)
	}
	for _, t := range tokens {
		if t.Normalized {
			t.Content = normalizeCLIP(t.Content)
			k.normalized = append(k.normalized, t)
		} else {
			k.raw = append(k.raw, t)
		}
	}
	t := &Tokenizer{encode: k.encode, pad: c.Pad.ID, unknown: -1}
	if !k.model.complete {
		t.unknown = c.Unknown.ID
	}
	return t, nil
}

func (k *clip) encode(text string) []int {
	ids := around(text, k.raw, func(text string) []int { return around(normalizeCLIP(text), k.normalized, k.plain) })
	return append(append([]int{k.Start.ID}, ids...), k.End.ID)
}

// plain encodes normalised text without added tokens.
func (k *clip) plain(text string) []int {
	var ids []int
	for _, word := range clipWord.FindAllString(text, -1) {
		parts := []string{word}
		if word == clipStart || word == clipEnd { // it was not written as the added token is, and falls apart like other text
			parts = []string{"<|", word[2 : len(word)-2], "|>"}
		}
		for _, part := range parts {
			ids = append(ids, k.model.encode(part)...)
		}
	}
	return ids
}

// normalizeCLIP composes the characters, makes one space of each run of white space, and lowers the case of each character by itself.
func normalizeCLIP(text string) string {
	var b strings.Builder
	spaced := false
	for _, r := range norm.NFC.String(text) {
		switch {
		case r == 'İ': // the only letter whose lower case is two characters
			b.WriteString("i\u0307")
		case !unicode.IsSpace(r):
			b.WriteRune(unicode.ToLower(r))
		case !spaced:
			b.WriteByte(' ')
		}
		spaced = unicode.IsSpace(r)
	}
	return b.String()
}

// bpeFiles holds the relevant parts of tokenizer.json.
type bpeFiles struct {
	name  string
	Added []token `json:"added_tokens"`
	Model struct {
		Vocab  map[string]int `json:"vocab"`
		Merges []pair         `json:"merges"`
	} `json:"model"`
}

// readBPE reads tokenizer.json, or else vocab.json and merges.txt.
func readBPE(f folder) (*bpeFiles, error) {
	var head struct {
		Model struct {
			Type   string `json:"type"`
			Suffix string `json:"end_of_word_suffix"`
		} `json:"model"`
	}
	var data json.RawMessage
	if err := f.json(tokenizerFile, &data); errors.Is(err, fs.ErrNotExist) {
		return readVocabAndMerges(f)
	} else if err != nil {
		return nil, err
	}
	if err := schema.One(data, &head); err != nil {
		return nil, broken(tokenizerFile, err)
	}
	if head.Model.Suffix != wordEnd {
		return nil, fmt.Errorf("%s: this %q tokenizer is not supported, only CLIP's BPE with %s, and SigLIP's from %s",
			tokenizerFile, head.Model.Type, wordEnd, piecesFile)
	}
	files := &bpeFiles{name: tokenizerFile}
	if err := schema.One(data, files); err != nil {
		return nil, broken(tokenizerFile, err)
	}
	return files, nil
}

func readVocabAndMerges(f folder) (*bpeFiles, error) {
	files := &bpeFiles{name: vocabFile + " or " + mergesFile}
	if err := f.json(vocabFile, &files.Model.Vocab); err != nil {
		return nil, err
	}
	data, err := f.bytes(mergesFile)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(data)) {
		if line = strings.TrimRight(line, "\r\n"); line != "" && !strings.HasPrefix(line, "#version") {
			files.Model.Merges = append(files.Model.Merges, parsePair(line))
		}
	}
	return files, nil
}

// pair is the two tokens of a merge.
type pair [2]string

func parsePair(s string) pair {
	left, right, _ := strings.Cut(s, " ")
	return pair{left, right}
}

// UnmarshalJSON takes ["a", "b"], and the older "a b".
func (p *pair) UnmarshalJSON(data []byte) error {
	if data[0] != '"' {
		return json.Unmarshal(data, (*[2]string)(p))
	}
	var s string
	err := json.Unmarshal(data, &s)
	*p = parsePair(s)
	return err
}
