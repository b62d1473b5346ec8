package fewshot

import (
	"cmp"
	"context"
	"slices"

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

// nearestLabelled returns each image's highest cosine to a sample of the labelled images, excluding itself. It returns nil if there is nothing to compare.
func nearestLabelled(p Problem) ([]float32, error) {
	const references = 2000
	known := slices.DeleteFunc(sample(p.Labels, p.Classes, min(references, cmp.Or(p.Sample, references))), func(image int) bool { return p.Labels[image] < 0 })
	if len(known) < 2 || !slices.Contains(p.Labels, -1) {
		return nil, nil
	}
	units, err := p.read(known)
	if err != nil {
		return nil, err
	}
	for row := range slices.Chunk(units, p.Width) {
		vector.Normalise(row)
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
