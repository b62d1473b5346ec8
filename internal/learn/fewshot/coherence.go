package fewshot

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// neighbourhood returns the nearest neighbours of each row, or nil if the rows are too few for those to be of its class.
func neighbourhood(ctx context.Context, rows vector.Rows, classes, threads int) ([]neighbour.List, error) {
	const most, perClass = 5, 4 // neighbours, and the images of an average class that there must be for each
	k := min(most, rows.Len/(perClass*classes))
	if k == 0 {
		return nil, nil
	}
	directions, _ := rows.Directions()
	return neighbour.Graph(ctx, directions, k, max(1, threads), nil)
}

// coherence is the share of all neighbours that get their image's answer, or 0 without any.
func coherence(near []neighbour.List, answer func(image int) int) float64 {
	same, all := 0, 0
	for image, list := range near {
		for _, n := range list {
			if all++; answer(image) == answer(int(n.Index)) {
				same++
			}
		}
	}
	return float64(same) / float64(max(1, all))
}

// measureCoherence sets a head's Coherence, by a sample of the unlabelled images that its fit has not skipped.
func (h *Head) measureCoherence(ctx context.Context, p Problem, skipped []bool) error {
	const most = 2000
	images := subset.Spread(subset.Where(len(skipped), func(image int) bool { return p.Labels[image] < 0 && !skipped[image] }), most)
	if len(images) == 0 {
		return nil
	}
	rows, err := p.read(images)
	if err != nil {
		return err
	}
	near, err := neighbourhood(ctx, vector.Flat(rows, p.Width), p.Classes, p.Threads)
	h.Coherence = coherence(near, func(i int) int { return vector.Argmax(h.Answers[images[i]*p.Classes:][:p.Classes]) })
	return err
}
