package album

import (
	"slices"
	"testing"

	"pupil/internal/learn/review"
)

func TestMislabelledCopyIsNotFirst(t *testing.T) {
	set := review.Set{Classes: 2, Rows: [][]float32{{0.1, 1}, {0.1, 1}, {0.1, 1}, {1, 0}, {0, 1}}}
	files := []File{{label: -1}, {label: 0}, {label: 1}, {label: 0}, {label: 1}}
	found := []review.Finding{{Images: []int{0, 1, 2}}}
	if rankCopies(found, set, files); !slices.Equal(found[0].Images, []int{2, 1, 0}) {
		t.Errorf("the order is %v", found[0].Images)
	}
}
