package neighbour_test

import (
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// The forest finds nearly all exact neighbours, each once.
func TestGraphAgreesWithSearch(t *testing.T) {
	const n, width, k = 4321, 5, 4
	r, values := random.New(random.PurposeTest), make([]float32, n*width)
	for i := range values {
		values[i] = float32(r.Normal())
	}
	rows, _ := vector.Flat(values, width).Directions()
	graph, err := neighbour.Graph(t.Context(), rows, k, 3, nil)
	if err != nil {
		t.Fatal(err)
	}
	wrong := 0
	neighbour.Search(rows, rows.Copy(nil), k+1, 1, func(i int, exact neighbour.List) {
		if !slices.Equal(graph[i], exact[1:]) { // the nearest is the row itself
			wrong++
		}
	})
	if wrong > n/100 {
		t.Errorf("%d of %d rows have other neighbours", wrong, n)
	}
}
