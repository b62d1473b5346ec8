package album

import (
	"cmp"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/review"
)

func labelledFirst(a, b File) int { return min(b.label, 0) - min(a.label, 0) }

// disputed reports whether copies of an image, the labelled ones first, have different labels.
func disputed(files []File) bool {
	return slices.ContainsFunc(files, func(f File) bool { return f.label >= 0 && f.label != files[0].label })
}

// rankCopies puts the copy to keep first in each set of duplicates: a labelled one, and if labels differ, the one nearest to the mean of its class.
// The disputed images have no part in these means.
func rankCopies(duplicates []review.Finding, set review.Set, files []File) {
	labels, open := make([]int, len(files)), [][]int{}
	for i, f := range files {
		labels[i] = f.label
	}
	for _, d := range duplicates {
		slices.SortStableFunc(d.Images, func(a, b int) int { return labelledFirst(files[a], files[b]) })
		if disputed(subset.Pick(files, d.Images)) {
			open = append(open, d.Images)
			for _, i := range d.Images {
				labels[i] = -1
			}
		}
	}
	if len(open) == 0 || set.Rows == nil {
		return
	}
	units, _ := vector.List(set.Rows).Directions()
	means := map[int][]float32{}
	for class, members := range subset.ByClass(labels, set.Classes) {
		if len(members) > 0 {
			means[class] = units.Pick(members).Mean()
			vector.Normalise(means[class])
		}
	}
	row := make([]float32, units.Width)
	fit := func(i int) float64 {
		units.Read(row, i)
		if mean := means[files[i].label]; mean != nil {
			return vector.Dot(row, mean)
		}
		return 0
	}
	for _, images := range open {
		slices.SortStableFunc(images, func(a, b int) int { return cmp.Or(labelledFirst(files[a], files[b]), cmp.Compare(fit(b), fit(a))) })
	}
}

// copies shows duplicates without guesses.
func (v view) copies(files []File) (tiles []Tile) {
	for _, f := range files {
		t := v.tile(f)
		t.Guess, t.Confidence = "", 0
		tiles = append(tiles, t)
	}
	return tiles
}
