package tokenizer_test

import (
	"bytes"
	"errors"
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/tokenizer"
)

var casesFile = flag.String("cases", "testdata/cases.json", "texts and their ids, from testdata/make.py")

// cases are texts, and what transformers makes of them with each model.
type cases struct {
	Texts  []string
	Models map[string]struct {
		Pad int
		IDs [][]int
	}
}

// files are a model's folder.
type files map[string][]byte

func load(t testing.TB, folder string) files {
	t.Helper()
	if !filepath.IsAbs(folder) {
		folder = filepath.Join("testdata", folder)
	}
	f := files{}
	for _, name := range tokenizer.Files {
		if data, err := os.ReadFile(filepath.Join(folder, name)); err == nil {
			f[name] = data
		}
	}
	return f
}

func (f files) read(name string) ([]byte, error) {
	if data, ok := f[name]; ok {
		return data, nil
	}
	return nil, fs.ErrNotExist
}

func (f files) open(t testing.TB) *tokenizer.Tokenizer {
	t.Helper()
	k, err := tokenizer.Open(f.read)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

func compare(t *testing.T, file string, open func(model string) *tokenizer.Tokenizer) {
	var c cases
	testfile.JSON(t, testfile.Read(t, file), &c)
	if len(c.Texts) == 0 || len(c.Models) == 0 {
		t.Fatalf("no cases in %s", file)
	}
	for model, want := range c.Models {
		k := open(model)
		if k.Pad() != want.Pad {
			t.Errorf("%s pads with %d, want %d", model, k.Pad(), want.Pad)
		}
		for i, text := range c.Texts {
			if got := k.Encode(text); !slices.Equal(got, want.IDs[i]) {
				t.Errorf("%s: %+q gives %v, want %v", model, text, got, want.IDs[i])
			}
		}
	}
}

func TestIdsEqualTransformers(t *testing.T) {
	compare(t, *casesFile, func(model string) *tokenizer.Tokenizer { return load(t, model).open(t) })
}

func TestUnknown(t *testing.T) {
	for model, want := range map[string]int{"siglip": -1, "siglip-unknown": 2, "clip": -1, "clip-old": -1} {
		k := load(t, model).open(t)
		if ids := k.Encode("a \xff🦊"); k.Unknown() != want || slices.Contains(ids, want) != (want >= 0) {
			t.Errorf("%s: unknown is %d, want %d; ids %v", model, k.Unknown(), want, ids)
		}
	}
}

func TestWithoutConfiguration(t *testing.T) {
	for _, model := range []string{"siglip", "clip", "clip-old"} {
		f := load(t, model)
		want := f.open(t).Encode("A red fox.")
		delete(f, "tokenizer_config.json")
		if got := f.open(t).Encode("A red fox."); !slices.Equal(got, want) {
			t.Errorf("%s gives %v, want %v", model, got, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	pieces, merges := load(t, "siglip")["spiece.model"], load(t, "clip-old")["merges.txt"]
	for _, c := range []struct{ model, file, content, want string }{
		{"siglip", "tokenizer_config.json", `{"tokenizer_class": "GemmaTokenizer"}`, "SigLIP 2's Gemma tokenizer"},
		{"siglip", "tokenizer_config.json", `{"tokenizer_class": "BertTokenizerFast"}`, `"BertTokenizerFast" is not supported`},
		{"siglip", "tokenizer_config.json", `{"tokenizer_class"`, "tokenizer_config.json is broken"},
		{"siglip", "tokenizer_config.json", `{"pad_token": "[PAD]"}`, `lacks the special token "[PAD]"`},
		{"siglip", "tokenizer_config.json", `{"added_tokens_decoder": {"7": {"content": "x", "single_word": true}}}`, "single_word"},
		{"siglip", "spiece.model", string(pieces[:len(pieces)-9]), "spiece.model is broken"},
		{"siglip", "spiece.model", string(pieces) + "\x12\x02\x18\x02", "other than unigram"},
		{"clip", "tokenizer.json", `{"model": {"type": "WordPiece"}}`, `"WordPiece" tokenizer is not supported`},
		{"clip-old", "merges.txt", "no such\n", `merge 1, of "no" and "such"`},
		{"clip-old", "merges.txt", string(merges[:bytes.LastIndexByte(merges[:200], '\n')]), "the merges do not cover"},
	} {
		f := load(t, c.model)
		f[c.file] = []byte(c.content)
		if _, err := tokenizer.Open(f.read); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s/%s: %v, want %q", c.model, c.file, err, c.want)
		}
	}
	if _, err := tokenizer.Open(files{}.read); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "no tokenizer") {
		t.Errorf("an empty folder: %v", err)
	}
}

// FuzzOpen overwrites a part of one file. A tokenizer that still opens encodes any text.
func FuzzOpen(f *testing.F) {
	models := []string{"siglip", "siglip-unknown", "clip", "clip-old"}
	for i := range uint(200) {
		f.Add(i, i/4, i*7919, []byte{byte(i * 37), byte(i)}[:1+i%2], "Caf\u0065\u0301 ｶﾞ\x00\xff</s>🦊")
	}
	f.Fuzz(func(t *testing.T, model, file, at uint, patch []byte, text string) {
		folder := load(t, models[model%4])
		names := slices.DeleteFunc(slices.Clone(tokenizer.Files), func(name string) bool { return folder[name] == nil })
		data := folder[names[file%uint(len(names))]]
		copy(data[at%uint(len(data)):], patch)
		k, err := tokenizer.Open(folder.read)
		if err != nil {
			return
		}
		if ids := k.Encode(text); len(ids) == 0 || slices.Min(ids) < 0 {
			t.Errorf("%+q gives %v", text, ids)
		}
	})
}
