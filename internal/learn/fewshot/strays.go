package fewshot

import (
	"cmp"
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// strays marks the unlabelled images that resemble every class far less than the median image resembles its own. Similarity is Problem.Likeness, or else the
// cosine to the nearest labelled image. If most unlabelled images are strays, few are found.
func strays(p Problem) (marks []bool, err error) {
	if p.Names != nil && p.Names.Other >= 0 { // they have a class of their own
		return make([]bool, len(p.Labels)), nil
	}
	likeness, share := p.Likeness, float32(0.1) // a class's name fits some of its images poorly
	if likeness == nil {
		if likeness, err = nearestLabelled(p); err != nil {
			return nil, err
		}
		share = 0.5
	}
	var labelled, unlabelled []float32
	for image, v := range likeness {
		if p.Labels[image] >= 0 {
			labelled = append(labelled, v)
		} else {
			unlabelled = append(unlabelled, v)
		}
	}
	marks = make([]bool, len(p.Labels))
	if len(unlabelled) == 0 {
		return marks, nil
	}
	usual := vector.Median(unlabelled)
	if len(labelled) > 0 {
		usual = min(usual, vector.Median(labelled))
	}
	for image, v := range likeness {
		marks[image] = p.Labels[image] < 0 && usual > 0 && v < share*usual
	}
	return marks, nil
}

// confirmStrays keeps only the marks of images that an added class "none of these" would take. The others score low but resemble a named class.
func confirmStrays(ctx context.Context, p Problem, marks []bool) error {
	names := &Names{Other: p.Classes, Scores: make([]float32, 0, len(marks)*(p.Classes+1))}
	for scores := range slices.Chunk(p.Names.Scores, p.Classes) {
		names.Scores = append(append(names.Scores, scores...), 0)
	}
	p.Names, p.Classes, p.Information, p.Open = names, p.Classes+1, 0, false
	h, err := Fit(ctx, p)
	if err != nil {
		return err
	}
	for image, marked := range marks {
		marks[image] = marked && vector.Argmax(h.Answers[image*p.Classes:][:p.Classes]) == names.Other
	}
	return nil
}

// markOutliers adds the unlabelled images that are far from every labelled one, by cosine distance: twice as far as nine in ten labelled images are from
// their nearest, and further than nine in ten are from another class. The second bound holds when the labelled images are near copies of each other.
// Unlike strays, it depends neither on the other unlabelled images nor on unrelated ones having a cosine near 0, which SigLIP's have not.
func markOutliers(p Problem, marks []bool) error {
	nearest, err := nearestLabelled(p)
	if err != nil || nearest == nil || p.Names != nil && p.Names.Other >= 0 {
		return err
	}
	known, units, err := labelledUnits(p)
	labels := subset.Pick(p.Labels, known)
	if err != nil || slices.ContainsFunc(subset.ByClass(labels, p.Classes), func(members []int) bool { return len(members) == 0 }) {
		return err
	}
	rivals := slices.Repeat([]float32{-1}, len(known)) // the highest cosine to another class
	vector.Flat(units, p.Width).Products(units, p.Threads, func(i int, cosines []float32) {
		for j, cosine := range cosines {
			if labels[j] != labels[i] {
				rivals[i] = max(rivals[i], cosine)
			}
		}
	})
	far := func(cosines []float32) float32 { return 1 - slices.Sorted(slices.Values(cosines))[len(cosines)/10] }
	limit := max(2*far(subset.Pick(nearest, known)), far(rivals))
	for image, cosine := range nearest {
		marks[image] = marks[image] || p.Labels[image] < 0 && 1-cosine > limit
	}
	return nil
}

// labelledUnits returns a sample of the labelled images, and their features at unit length.
func labelledUnits(p Problem) (known []int, units []float32, err error) {
	const most = 2000
	known = slices.DeleteFunc(sample(p.Labels, p.Classes, min(most, cmp.Or(p.Sample, most))), func(image int) bool { return p.Labels[image] < 0 })
	if len(known) < 2 || !slices.Contains(p.Labels, -1) {
		return nil, nil, nil
	}
	if units, err = p.read(known); err != nil {
		return nil, nil, err
	}
	for row := range slices.Chunk(units, p.Width) {
		vector.Normalise(row)
	}
	return known, units, nil
}

// nearestLabelled returns each image's highest cosine to a sample of the labelled images, excluding itself. It returns nil if there is nothing to compare.
func nearestLabelled(p Problem) ([]float32, error) {
	known, units, err := labelledUnits(p)
	if known == nil {
		return nil, err
	}
	nearest := make([]float32, len(p.Labels))
	err = p.batches(func(first int, rows vector.Rows) {
		neighbour.Search(rows.Map(vector.Normalise), units, 2, p.Threads, func(i int, near neighbour.List) {
			if known[near[0].Index] == first+i {
				near = near[1:]
			}
			nearest[first+i] = near[0].Cosine
		})
	})
	return nearest, err
}
