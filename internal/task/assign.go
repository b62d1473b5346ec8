package task

import (
	"cmp"
	"slices"

	"pupil/internal/kernel/vector"
)

// Assign lists under each class those of some images that the head's answers give it, unless they have a label or are strays.
func (h *Head) Assign(labels, images []int) {
	n := len(h.Bias)
	h.Assigned = make([][]int, n)
	for _, image := range images {
		if class := vector.Argmax(h.Answers[image*n:][:n]); !h.Strays[image] && labels[image] < 0 && class >= 0 {
			h.Assigned[class] = append(h.Assigned[class], image)
		}
	}
	for class, assigned := range h.Assigned {
		slices.SortStableFunc(assigned, func(x, y int) int { return cmp.Compare(h.Answers[y*n+class], h.Answers[x*n+class]) })
	}
}
