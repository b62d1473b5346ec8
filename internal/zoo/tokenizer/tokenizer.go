// Package tokenizer turns text into the token ids that the text towers of SigLIP and CLIP take. It reads the files of a Hugging Face model folder, and
// gives the ids that transformers' AutoTokenizer gives. For CLIP, letters that are newer than Go's Unicode tables count as symbols.
package tokenizer

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"pupil/internal/base/schema"
)

const (
	configFile    = "tokenizer_config.json"
	specialsFile  = "special_tokens_map.json"
	tokenizerFile = "tokenizer.json"
	piecesFile    = "spiece.model"
	vocabFile     = "vocab.json"
	mergesFile    = "merges.txt"
)

// Files are the names that Open may ask for.
var Files = []string{configFile, specialsFile, tokenizerFile, piecesFile, vocabFile, mergesFile}

// Tokenizer is immutable and safe for concurrent use.
type Tokenizer struct {
	encode       func(text string) []int
	pad, unknown int
}

// Open reads a model's tokenizer. read returns a file of the model's folder, or an error that wraps fs.ErrNotExist.
func Open(read func(name string) ([]byte, error)) (*Tokenizer, error) {
	f := folder(read)
	c, err := readConfig(f)
	if err != nil {
		return nil, err
	}
	class := strings.TrimSuffix(c.Class, "Fast")
	switch class {
	case "SiglipTokenizer":
		return openSigLIP(f, c)
	case "CLIPTokenizer":
		return openCLIP(f, c)
	case "GemmaTokenizer", "Siglip2Tokenizer":
		return nil, fmt.Errorf("%s: SigLIP 2's Gemma tokenizer (%s) is not supported; for text, use a model of SigLIP 1 or CLIP", configFile, c.Class)
	case "":
		return guess(f, c)
	}
	return nil, fmt.Errorf("%s: the tokenizer %q is not supported, only SiglipTokenizer and CLIPTokenizer", configFile, c.Class)
}

// guess goes by the files where the configuration names no class, as in the first repositories of CLIP.
func guess(f folder, c *config) (*Tokenizer, error) {
	if _, err := f(piecesFile); err == nil {
		return openSigLIP(f, c)
	}
	t, err := openCLIP(f, c)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("no tokenizer: copy the model's %s and %s, %s, or %s and %s into its folder: %w",
			configFile, piecesFile, tokenizerFile, vocabFile, mergesFile, fs.ErrNotExist)
	}
	return t, err
}

// Encode returns the ids that transformers' AutoTokenizer gives, with its special tokens, without padding or truncation. Bytes that are not UTF-8 count as
// U+FFFD.
func (t *Tokenizer) Encode(text string) []int { return t.encode(strings.ToValidUTF8(text, "\uFFFD")) }

// Pad is the id that the tokenizer pads with.
func (t *Tokenizer) Pad() int { return t.pad }

// Unknown is the id of what the tokenizer cannot spell, or -1 if it can spell everything.
func (t *Tokenizer) Unknown() int { return t.unknown }

// folder reads the files of a model.
type folder func(name string) ([]byte, error)

func (f folder) bytes(name string) ([]byte, error) {
	data, err := f(name)
	if err != nil {
		return nil, fmt.Errorf("read the tokenizer's %s: %w", name, err)
	}
	return data, nil
}

func (f folder) json(name string, v any) error {
	data, err := f.bytes(name)
	if err != nil {
		return err
	}
	if err := schema.One(data, v); err != nil {
		return broken(name, err)
	}
	return nil
}

func broken(name string, err error) error {
	return fmt.Errorf("%s is broken; download it again from the model's publisher: %w", name, err)
}
