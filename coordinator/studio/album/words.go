package album

import (
	"context"
	"math"
	"runtime/debug"
	"slices"
	"strings"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/base/system"
	"pupil/internal/learn/feature"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
)

// NeedsWords reports whether some class has too few labels to be known by them alone.
func (l *Listing) NeedsWords() bool {
	counts, unsorted := l.Counts()
	return len(counts) > 1 && len(counts) <= sorter.MaxClasses && unsorted > 0 && slices.Min(counts) < sorter.FewLabels
}

// WordsIdle reports whether the names of the classes with few labels are known to fit no image.
func (a *Album) WordsIdle() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.sorted.wordsIdle && a.progress(a.reader, true).Stage == Done
}

// wordLogits scores the classes' names for the images that the reader has seen. It returns nil if words are off, or not needed.
func (a *Album) wordLogits(ctx context.Context, listing *Listing, sums []uint64) ([][]float64, error) {
	a.mu.Lock()
	settings, rows, some := a.settings, make([][]float32, len(sums)), false
	for i, sum := range sums {
		rows[i] = a.reader.features[sum]
		some = some || rows[i] != nil
	}
	a.mu.Unlock()
	if !settings.Words || !some || !listing.NeedsWords() {
		return nil, nil
	}
	var texts []string
	for _, class := range listing.Classes {
		texts = append(texts, strings.Replace(stock.Prompt(settings.About), "{}", strings.NewReplacer("_", " ", "-", " ").Replace(class), 1))
	}
	vectors, err := a.embed(ctx, texts)
	if err != nil {
		return nil, err
	}
	logits := make([][]float64, len(rows))
	for i, row := range rows {
		if row != nil {
			logits[i] = score(row, vectors)
		}
	}
	return logits, nil
}

// embed returns the reader's vectors of some texts.
func (a *Album) embed(ctx context.Context, texts []string) ([][]float32, error) {
	a.describing.Lock() // which guards a.texts
	defer a.describing.Unlock()
	if unknown := slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return a.texts[text] != nil }); len(unknown) > 0 {
		_, reader := a.Models()
		vectors, _, err := embed(ctx, reader, unknown)
		if err != nil {
			return nil, err
		}
		for i, text := range unknown {
			a.texts[text] = vectors[i]
		}
	}
	vectors := make([][]float32, len(texts))
	for i, text := range texts {
		vectors[i] = a.texts[text]
	}
	return vectors, nil
}

// embed runs a model's text tower; see model.Model.Embed. Without texts it only checks that there is one.
func embed(ctx context.Context, model string, texts []string) (vectors [][]float32, projected bool, err error) {
	defer debug.FreeOSMemory()
	x, err := extract.Open(ctx, feature.Spec{Address: model})
	if err != nil {
		return nil, false, err
	}
	return x.Embed(ctx, texts, system.Threads())
}

// score returns the logit of each text for an image.
func score(image []float32, texts [][]float32) []float64 {
	dot := func(v []float32) float64 {
		var sum float32
		for j, x := range image {
			sum += x * v[j]
		}
		return float64(sum)
	}
	logits, length := make([]float64, len(texts)), math.Sqrt(dot(image))+1e-12
	for k, text := range texts {
		logits[k] = dot(text) / length
	}
	return logits
}
