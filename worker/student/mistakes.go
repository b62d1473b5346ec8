package student

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/storage"
	"pupil/storage/location"
)

// MistakesFile is the sheet of a run's most confident mistakes, in its folder.
const MistakesFile = "mistakes.png"

// drawn is how many mistakes are drawn.
const drawn = 40

// drawMistakes draws the held-out images that a classifier gets wrong into the run's folder, the most confident first, and returns where
// the sheet lies; "" when there is nothing to draw, or no run to draw it for.
func (e *evaluation) drawMistakes(ctx context.Context, test Features, guesses []Guess) (string, error) {
	var wrong []int
	for i, l := range test.Labels {
		if _, ok := e.numbers[test.Sums[i]]; ok && guesses[i].Class != e.classes[l] {
			wrong = append(wrong, i)
		}
	}
	if e.Run == nil || len(wrong) == 0 {
		return "", nil
	}
	slices.SortStableFunc(wrong, func(a, b int) int { return cmp.Compare(guesses[b].Probability, guesses[a].Probability) })
	var mistakes []sheet.Mistake
	for _, i := range wrong[:min(drawn, len(wrong))] {
		sample, data, err := e.test.Sample(ctx, e.numbers[test.Sums[i]])
		if err != nil {
			return "", err
		}
		img, err := augment.DecodeAtLeast(data, 3, sheet.Side)
		if err != nil {
			return "", fmt.Errorf("%s: %w", e.test.Describe(sample), err)
		}
		mistakes = append(mistakes, sheet.Mistake{
			File: sample.Name, Class: e.classes[test.Labels[i]], TakenFor: guesses[i].Class, Probability: guesses[i].Probability, Image: img,
		})
	}
	var b bytes.Buffer
	if err := sheet.WriteMistakes(&b, mistakes); err != nil {
		return "", err
	}
	if err := storage.WriteAll(ctx, e.Run, MistakesFile, b.Bytes()); err != nil {
		return "", err
	}
	return e.place(MistakesFile)
}

// place says where a file of the run lies, for its user.
func (e *evaluation) place(file string) (string, error) {
	if strings.Contains(e.Place, "://") { // a URL may have parameters after its path
		return location.Join(e.Place, file)
	}
	return strings.TrimSuffix(e.Place, "/") + string(filepath.Separator) + file, nil
}
