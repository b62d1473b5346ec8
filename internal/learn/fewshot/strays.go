package fewshot

import (
	"cmp"
	"slices"

	"pupil/internal/kernel"
)

// strays marks the unlabelled images that are of no class: those that are far less like any class than most images are. Likeness is Problem.Likeness, or
// the cosine to the nearest labelled image. If most of an unlabelled set is strays, few are found.
func strays(p Problem) (marks []bool, err error) {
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
	usual := median(unlabelled)
	if len(labelled) > 0 {
		usual = min(usual, median(labelled))
	}
	for image, v := range likeness {
		marks[image] = p.Labels[image] < 0 && usual > 0 && v < share*usual
	}
	return marks, nil
}

func median(v []float32) float32 {
	slices.Sort(v)
	return v[len(v)/2]
}

// nearestLabelled is each image's highest cosine to another one among a sample of the labelled; nil if there is nothing to compare.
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
	normalise(units, p.Width)
	var ws kernel.Workspace
	ws.Share(make(chan struct{}, max(0, p.Threads-1)))
	defer ws.Join()
	nearest, cosines := make([]float32, 0, len(p.Labels)), make([]float32, batch*len(known))
	err = p.batches(func(_, n int, rows []float32) {
		normalise(rows, p.Width)
		kernel.Gemm(false, true, n, len(known), p.Width, rows, p.Width, units, p.Width, false, cosines, len(known), &ws)
		for row := range slices.Chunk(cosines[:n*len(known)], len(known)) {
			if self, found := slices.BinarySearch(known, len(nearest)); found {
				row[self] = -1
			}
			nearest = append(nearest, slices.Max(row))
		}
	})
	return nearest, err
}
