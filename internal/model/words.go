package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"slices"
	"strings"

	"pupil/internal/data/classname"
	"pupil/internal/learn/feature"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/task/detector"
	"pupil/internal/zoo/texttower"
	"pupil/internal/zoo/tokenizer"
	"pupil/storage"
)

// Words describe classes to a model that has a text tower, for zero-shot classification.
type Words struct {
	Classes []string
	Prompts []string // each has {} where a class's name goes, and a class is the mean of its prompts; empty: DefaultPrompts

	// Descriptions are read in place of the names of some classes. Such a class gets the score of the one that fits an image best.
	Descriptions map[string][]string

	Threads  int
	Progress func(done int) // classes; may be nil

	Annotated bool // annotations may teach the classes that a trained detector lacks
}

// DefaultPrompts did best on the mean of three sets of photographs; see docs/teachers.md.
var DefaultPrompts = []string{"a photo of a {}."}

// Bounds of Words. A text takes about as long as a third of an image.
const (
	MaxClasses = 10000
	maxPrompts = 100
	maxText    = 4096 // bytes
)

// ErrWords says that a model cannot classify by some words. Test for it with errors.Is.
var ErrWords = errors.New("cannot classify by these class names")

// Validate says what is wrong with the classes or the prompts.
func (w Words) Validate() error { return w.validate(2) }

func (w Words) validate(least int) error {
	if len(w.Classes) < least || len(w.Classes) > MaxClasses || len(w.Prompts) > maxPrompts {
		return fmt.Errorf("give %d to %d classes and at most %d prompts, not %d and %d", least, MaxClasses, maxPrompts, len(w.Classes), len(w.Prompts))
	}
	for i, class := range w.Classes {
		if strings.TrimSpace(class) == "" || len(class) > maxText {
			return fmt.Errorf("class %d has %d bytes of text; give a name, or a short description", i+1, len(strings.TrimSpace(class)))
		}
	}
	for _, prompt := range w.Prompts {
		if strings.Count(prompt, "{}") != 1 || len(prompt) > maxText {
			return fmt.Errorf("the prompt %.80q must be short and contain {} exactly once, for the class name", prompt)
		}
	}
	return nil
}

// text has all that a classifier depends on, besides its classes.
func (w Words) text() string { return fmt.Sprintf("%q %q", w.Prompts, w.Descriptions) }

// expand makes each description a class of its own, and returns how many of these belong to each of w's classes.
func (w Words) expand() (expanded Words, counts []int) {
	expanded = Words{Prompts: w.Prompts, Threads: w.Threads}
	for _, class := range w.Classes {
		texts := w.Descriptions[class]
		if len(texts) == 0 {
			texts = []string{class}
		}
		expanded.Classes, counts = append(expanded.Classes, texts...), append(counts, len(texts))
	}
	if w.Progress != nil {
		expanded.Progress = func(done int) { w.Progress(done * len(w.Classes) / len(expanded.Classes)) }
	}
	return expanded, counts
}

// texts are those of a class. Folders' names often have _ or - for a space, and SigLIP's tokenizer would join the words.
func (w Words) texts(class string) (texts []string) {
	prompts := w.Prompts
	if len(prompts) == 0 {
		prompts = DefaultPrompts
	}
	for _, prompt := range prompts {
		texts = append(texts, strings.Replace(prompt, "{}", classname.Spaced(class), 1))
	}
	return texts
}

// Texts is a classifier by the embeddings of texts.
type Texts struct {
	texts      []float32 // [descriptions, width], each of length 1
	counts     []int     // of each class's descriptions
	projection []float32 // from the pooled features to that width, [features, width]; nil: they are the image's embedding
	width      int
	scale      float64
}

// Logits are proportional to the cosines of an image and the classes.
func (d *Texts) Logits(pooled []float32) []float64 {
	image := pooled
	if d.projection != nil {
		image = make([]float32, d.width)
		for i, v := range pooled {
			for k, w := range d.projection[i*d.width:][:d.width] {
				image[k] += float32(v * w)
			}
		}
	}
	image = Unit(image, d.width)
	var scores, logits []float64
	for text := range slices.Chunk(d.texts, d.width) {
		cosine := 0.0
		for k, v := range text {
			cosine += float64(float64(v) * float64(image[k]))
		}
		scores = append(scores, d.scale*cosine)
	}
	for _, n := range d.counts {
		logits, scores = append(logits, slices.Max(scores[:n])), scores[n:]
	}
	return logits
}

// Describe makes a classifier of words, whose task is boxes if the model is a detector. Notes are for the user.
func (m *Model) Describe(ctx context.Context, w Words) (c *Classifier, notes []string, err error) {
	expanded, counts := w.expand()
	least := 2
	if m.Detects() || m.FindsOwn() {
		least = 1
	}
	if err := cmp.Or(w.validate(least), expanded.validate(least)); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrWords, err)
	}
	if m.FindsOwn() {
		if c, err = m.choose(ctx, w); err == nil {
			c.prompts = w.text()
		}
		return c, nil, err
	}
	tower, spelling, err := m.OpenText(ctx)
	if err != nil {
		return nil, nil, err
	}
	ids, notes, err := expanded.spell(spelling, tower.Tokens)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrWords, err)
	}
	d := &Texts{counts: counts, width: tower.Projection, scale: tower.Scale}
	if g := m.Network.Graph(); g.Value(graph.Projection) >= 0 {
		d.projection = g.Maker(g.Value(graph.Projection)).Weight.Of(m.State.Params)
	}
	d.texts, err = m.embed(ctx, tower, spelling.Pad(), ids, expanded)
	if c = (&Classifier{Classes: w.Classes, words: d, prompts: w.text()}); m.Detects() {
		c.finder = &detector.Head{Network: m.detector(), Classes: w.Classes, Texts: d.texts, Counts: counts}
		c.task = c.Finder().Task()
	}
	return c, notes, err
}

// Embed returns a vector for each text. Its product with an image's features, scaled to length 1, is the text's logit. projected says that these are the
// features of the network's projection, and not the pooled ones.
func (m *Model) Embed(ctx context.Context, texts []string, threads int) (vectors [][]float32, projected bool, err error) {
	tower, spelling, err := m.OpenText(ctx)
	if err != nil {
		return nil, false, err
	}
	var ids [][][]int
	for _, text := range texts {
		tokens := spelling.Encode(text[:min(len(text), maxText)])
		ids = append(ids, [][]int{tokens})
		if len(tokens) > tower.Tokens {
			return nil, false, fmt.Errorf("%.80q is too long for the model; shorten it", text)
		}
	}
	var all []float32
	if len(ids) > 0 {
		all, err = m.embed(ctx, tower, spelling.Pad(), ids, Words{Threads: threads})
	}
	for i := range all {
		all[i] *= float32(tower.Scale)
	}
	return slices.Collect(slices.Chunk(all, tower.Projection)), m.Network.Graph().Value(graph.Projection) >= 0, err
}

// ReadsText reports whether the model has a text tower.
func (m *Model) ReadsText() bool {
	if m.source == nil {
		return false
	}
	_, _, err := m.source.Text()
	return err == nil
}

// OpenText reads the model's text tower and its tokenizer.
func (m *Model) OpenText(ctx context.Context) (*texttower.Tower, *tokenizer.Tokenizer, error) {
	const maxFile = 64 << 20
	if m.source == nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrWords, arch.ErrNoText)
	}
	design, tensors, err := m.source.Text()
	if errors.Is(err, arch.ErrNoText) {
		return nil, nil, fmt.Errorf("%w: this %s has no text tower; use a complete SigLIP or CLIP model in transformers' format, "+
			"such as hf://google/siglip-base-patch16-224", ErrWords, m.Config.Architecture)
	}
	var tower *texttower.Tower
	if err == nil {
		tower, err = texttower.New(design, tensors)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s/%s: %w", ErrWords, m.source.Folder.URL(), m.source.File, err)
	}
	spelling, err := tokenizer.Open(func(name string) ([]byte, error) {
		data, err := storage.ReadAll(ctx, m.source.Folder, name, maxFile)
		if errors.Is(err, storage.ErrNotFound) {
			err = fs.ErrNotExist
		}
		return data, err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %s: %w", ErrWords, m.source.Folder.URL(), err)
	}
	return tower, spelling, nil
}

// spell returns the token ids of each class's texts, and refuses what the model cannot read or distinguish.
func (w Words) spell(t *tokenizer.Tokenizer, most int) (all [][][]int, notes []string, err error) {
	spelt := map[string]string{}
	for _, class := range w.Classes {
		var texts [][]int
		for _, text := range w.texts(class) {
			ids := t.Encode(text)
			texts = append(texts, ids)
			if len(ids) > most {
				return nil, nil, fmt.Errorf("%.80q has %d tokens, but the model reads at most %d; shorten it", text, len(ids), most)
			}
		}
		unknown := t.Unknown() >= 0 && slices.Contains(texts[0][:len(texts[0])-1], t.Unknown())
		if other, twice := spelt[fmt.Sprint(texts)]; twice && unknown {
			return nil, nil, fmt.Errorf("the model does not know the characters in %.80q and %.80q; write them in English", other, class)
		} else if twice {
			return nil, nil, fmt.Errorf("%.80q and %.80q are the same text to the model", other, class)
		}
		spelt[fmt.Sprint(texts)], all = class, append(all, texts)
		if unknown {
			notes = append(notes, fmt.Sprintf("the model does not know some characters in %.80q; it works best in English", w.texts(class)[0]))
		}
	}
	return all, notes, nil
}

// embed computes the classes' vectors. The text tower is touched only for texts that are not in the cache.
func (m *Model) embed(ctx context.Context, tower *texttower.Tower, pad int, classes [][][]int, w Words) (vectors []float32, err error) {
	longest := len(slices.MaxFunc(slices.Concat(classes...), func(a, b []int) int { return len(a) - len(b) }))
	kept := m.Cache.Open(ctx, map[string]any{"text tower": m.base, "pad": pad}, feature.Layout{Width: tower.Projection})
	defer kept.Flush(ctx)
	var encoder *texttower.Encoder
	for i, texts := range classes {
		sum := make([]float32, tower.Projection)
		for _, ids := range texts {
			key := fmt.Append(nil, ids)
			text, ok := kept.Get(ctx, key)
			if !ok && encoder == nil {
				if encoder, err = tower.NewEncoder(longest, pad, w.Threads); err != nil {
					return nil, err
				}
			}
			if !ok {
				if text, err = encoder.Embed(ctx, ids); err != nil {
					return nil, fmt.Errorf("%s: %w", m.source.Folder.URL(), err)
				}
				kept.Put(ctx, key, text)
			}
			for k, v := range Unit(text, len(text)) {
				sum[k] += v
			}
		}
		if slices.ContainsFunc(sum, func(v float32) bool { return math.IsNaN(float64(v)) }) {
			return nil, fmt.Errorf("%w: %s/%s: the text tower produced NaN; its weights are broken", ErrWords, m.source.Folder.URL(), m.source.File)
		}
		vectors = append(vectors, Unit(sum, len(sum))...)
		if w.Progress != nil {
			w.Progress(i + 1)
		}
	}
	return vectors, nil
}
