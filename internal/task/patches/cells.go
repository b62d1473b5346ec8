package patches

import (
	"context"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/data/viewset"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// This file holds the teacher's maps that a student of whole images learns. The teacher's patches are pooled to a coarse Grid and stored. When a step
// reads them, a Reducer takes their principal components.

// Grid is the shape of a square map.
type Grid struct{ Side, Channels int }

// Len is the number of a map's values.
func (g Grid) Len() int { return g.Side * g.Side * g.Channels }

// Coarse returns the grid in which a teacher's map is stored: at most 8 x 8, which is about as fine as a student's last map.
func (g Grid) Coarse() Grid {
	const most = 8
	if g.Side > most {
		g.Side = min(most, (g.Side+1)/2)
	}
	return g
}

// MostBytes bounds the stored maps of a job.
const MostBytes = 100e9

// StoredBytes is the disk that so many maps take, in float16 on the Coarse grid.
func (g Grid) StoredBytes(maps int) float64 { return 2 * float64(g.Coarse().Len()) * float64(maps) }

// Pool returns some maps on the Coarse grid. Each patch counts with the length 1, since transformers give a few of them huge values.
func (g Grid) Pool(maps []float32) []float32 {
	units, n := slices.Clone(maps), len(maps)/g.Len()
	for patch := range slices.Chunk(units, g.Channels) {
		vector.Normalise(patch)
	}
	coarse := make([]float32, n*g.Coarse().Len())
	kernel.AdaptivePool{In: g.Side, Out: g.Coarse().Side, C: g.Channels}.Forward(n, units, coarse)
	return coarse
}

// Reducer turns stored maps into those that a student learns. It is safe for concurrent use.
type Reducer struct {
	from Grid
	mean []float32 // of the maps, which says where a cell is, but nothing of what it shows
	axes *Head
}

// NewReducer finds the first principal components of a sample of maps, after taking away the mean of each position. It overwrites the sample.
//
// A component is divided by the root of its deviation, so that the first few do not drown the others, and the last do not amplify noise. Their mean variance is 1.
func NewReducer(sample []float32, from Grid, n int) *Reducer {
	const iterations = 8 // the space that the axes span matters, not their order
	r := &Reducer{from: from, mean: vector.Flat(sample, from.Len()).Mean()}
	r.centre(sample)
	r.axes = components(sample, from.Channels, n, iterations)
	clear(r.axes.Bias)
	deviations, sum := make([]float64, n), 0.0
	for k, axis := range vector.Flat(r.axes.Weights, from.Channels).All {
		if square := vector.Dot(axis, axis); square > 0 {
			deviations[k] = 1 / math.Sqrt(square)
			sum += deviations[k]
		}
	}
	for i := 0; sum > 0 && i < len(r.axes.Weights); i++ {
		r.axes.Weights[i] *= float32(math.Sqrt(deviations[i/from.Channels] * float64(n) / sum))
	}
	return r
}

func (r *Reducer) centre(maps []float32) {
	for m := range slices.Chunk(maps, len(r.mean)) {
		for i, mean := range r.mean {
			m[i] -= mean
		}
	}
}

// Grid is that of the reduced maps.
func (r *Reducer) Grid() Grid { return Grid{r.from.Side, len(r.axes.Bias)} }

// Reduce returns the components of some maps, which it overwrites.
func (r *Reducer) Reduce(maps []float32) []float32 {
	r.centre(maps)
	reduced := make([]float32, len(maps)/r.from.Len()*r.Grid().Len())
	r.axes.Apply(reduced, maps, new(kernel.Workspace))
	return reduced
}

// Source has the teacher's maps of a job's views, for a student to learn.
type Source struct {
	Read  func(context.Context, []viewset.View) ([]float32, error) // returns the reduced maps; lanes call it concurrently
	Grid  Grid                                                     // of those
	Plain *augment.Views                                           // whose student's view is the teacher's plain one
	Cells int                                                      // along a side of the student's map
}
