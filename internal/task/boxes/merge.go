package boxes

import (
	"cmp"
	"slices"

	"pupil/internal/task"
)

// Merge takes each class's boxes from the one of two frames that has more of them, or else the more certain one.
func (p Prediction) Merge(other task.Prediction) task.Prediction {
	var merged []Found
	for class := range p.Classes {
		a, b := p.foundOf(class), other.(Prediction).foundOf(class)
		if len(b) > len(a) || len(b) == len(a) && len(a) > 0 && b[0].Score > a[0].Score {
			a = b
		}
		merged = append(merged, a...)
	}
	slices.SortStableFunc(merged, func(a, b Found) int { return cmp.Compare(b.Score, a.Score) })
	return NewPrediction(merged, p.Classes, p.Width, p.Height, 0)
}

func (p Prediction) foundOf(class int) []Found {
	return slices.DeleteFunc(slices.Clone(p.Found()), func(f Found) bool { return f.Class != class })
}
