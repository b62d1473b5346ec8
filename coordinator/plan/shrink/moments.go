package shrink

import (
	"context"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel"
	"pupil/internal/net/graph"
)

// momentPixels is how many pixels of each map count towards its moments.
const momentPixels = 128

// moments are those of the channels of one of the teacher's values.
type moments struct {
	count    int
	origin   []float32 // is taken from each pixel, so that a large mean does not drown the variance
	sums     []float32
	products matrix // empty where only the mean is needed
}

// gather computes the moments of what the sets' readers read and of features that may be cut, and the mean of each branch.
func (s *Survey) gather(ctx context.Context, images [][]float32, step func()) error {
	s.moments = map[int]*moments{}
	for _, b := range s.branches {
		s.moments[b.end] = &moments{}
	}
	for _, set := range s.sets {
		for _, r := range set.readers {
			if v := s.net.Ops[r.op].In[0]; s.moments[v] == nil || s.moments[v].products.data == nil {
				s.moments[v] = &moments{products: newMatrix(s.net.Values[v].C, s.net.Values[v].C)}
			}
		}
	}
	if v := s.net.Value(graph.Pooled); s.featureSet() >= 0 {
		s.moments[v] = &moments{products: newMatrix(s.net.Values[v].C, s.net.Values[v].C)}
	}
	a, values, sound := s.algebra(), slices.Sorted(maps.Keys(s.moments)), true
	all := s.part(s.net, 0, values...)
	all.batch = 2 // nearly all maps of a batch are in memory at once
	err := all.each(ctx, images, func(image int, value func(int) []float32) {
		for _, v := range values {
			shape := s.net.Values[v]
			x := asMatrix(value(v), shape.C).pick(pixels(shape, momentPixels, image), subset.All(shape.C))
			sound = sound && finite(x.data)
			s.moments[v].add(a, x)
		}
		if image%batch == 0 {
			step()
		}
	})
	if err == nil && !sound {
		return errNotFinite
	}
	return err
}

func (m *moments) add(a algebra, x matrix) {
	if m.count == 0 {
		m.origin, m.sums = x.mean(), make([]float32, x.cols)
	}
	m.count += x.rows
	x.shift(scaled(m.origin, -1))
	kernel.Add(m.sums, scaled(x.mean(), float32(x.rows)), m.sums)
	if m.products.data != nil {
		a.addProduct(m.products, x.t(), x)
	}
}

func (m *moments) mean() []float32 {
	mean := scaled(m.sums, 1/float32(m.count))
	kernel.Add(mean, m.origin, mean)
	return mean
}

// about returns the second moments for a reader, and their centre. That is the mean, unless the reader pads with zeros: then its bias cannot stand in for a
// constant.
func (m *moments) about(a algebra, reader graph.Op) (second matrix, centre []float32) {
	n, each := len(m.sums), 1/float32(m.count)
	second, centre = asMatrix(scaled(m.products.data, each), n), m.mean()
	a.addProduct(second, asMatrix(scaled(m.sums, -each), 1), asMatrix(scaled(m.sums, each), n))
	if reader.Pad > 0 || reader.PadEnd > 0 {
		return a.addProduct(second, asMatrix(centre, 1), asMatrix(centre, n)), make([]float32, n)
	}
	return second, centre
}

// ridge damps a regression among the channels, the more the fewer pixels were seen.
func (m *moments) ridge() float64 { return 1e-3 + float64(len(m.sums))/float64(8*m.count) }
