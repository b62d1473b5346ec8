package gallery

import (
	"cmp"
	"math"
	"slices"
	"sync"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/kernel"
)

// A sketch is the projection of an entry to the axes along which entries differ most, in int8. Its products with that
// of an image say which entries are worth a look at all their features. Reading all sketches is what finding an image costs, so that
// nothing need be known of how entries lie together.
const (
	sketchWidth = 128
	sketchedBy  = 8192 // entries that choose the axes
	sketchSteps = 4    // of the iteration that finds them
)

// sketcher makes sketches: round((row * axes - centre) / steps).
type sketcher struct {
	axes          []float32 // [width, sketchWidth], orthonormal columns
	centre, steps []float32 // [sketchWidth]
	entries       int       // that the gallery had when the axes were chosen
}

// newSketcher finds the axes of rows [n, width] by subspace iteration (Halko et al., "Finding structure with randomness", 2011).
func newSketcher(rows []float32, width, entries int) *sketcher {
	s := &sketcher{axes: make([]float32, width*sketchWidth), entries: entries}
	if width <= sketchWidth {
		for i := range width {
			s.axes[i*sketchWidth+i] = 1
		}
	} else {
		r := random.New(random.PurposeGallery)
		for i := range s.axes {
			s.axes[i] = float32(r.Normal())
		}
		orthonormal(s.axes, width)
		n, ws := len(rows)/width, new(kernel.Workspace)
		along := make([]float32, n*sketchWidth)
		for range sketchSteps {
			kernel.Gemm(false, false, n, sketchWidth, width, rows, width, s.axes, sketchWidth, false, along, sketchWidth, ws)
			kernel.Gemm(true, false, width, sketchWidth, n, rows, width, along, sketchWidth, false, s.axes, sketchWidth, ws)
			orthonormal(s.axes, width)
		}
	}
	s.scale(s.project(rows, width, new(kernel.Workspace)))
	return s
}

// orthonormal makes the columns of axes [width, sketchWidth] orthonormal (modified Gram-Schmidt). One that depends on others becomes zero.
func orthonormal(axes []float32, width int) {
	columns := make([][]float64, sketchWidth)
	for j := range columns {
		c := make([]float64, width)
		before := 0.0
		for i := range c {
			c[i] = float64(axes[i*sketchWidth+j])
			before += c[i] * c[i]
		}
		after := before
		for _, other := range columns[:j] {
			along := 0.0
			for i, x := range other {
				along += x * c[i]
			}
			after = 0
			for i, x := range other {
				c[i] -= along * x
				after += c[i] * c[i]
			}
		}
		scale := 0.0
		if after > 1e-9*before {
			scale = 1 / math.Sqrt(after)
		}
		for i := range c {
			c[i] *= scale
			axes[i*sketchWidth+j] = float32(c[i])
		}
		columns[j] = c
	}
}

// scale chooses centre and steps, by projected rows.
func (s *sketcher) scale(projected []float32) {
	s.centre, s.steps = make([]float32, sketchWidth), make([]float32, sketchWidth)
	for j := range sketchWidth {
		low, high := float32(math.Inf(1)), float32(math.Inf(-1))
		for i := j; i < len(projected); i += sketchWidth {
			low, high = min(low, projected[i]), max(high, projected[i])
		}
		s.centre[j], s.steps[j] = (low+high)/2, (high-low)/2/math.MaxInt8
	}
}

func (s *sketcher) project(rows []float32, width int, ws *kernel.Workspace) []float32 {
	n := len(rows) / width
	out := make([]float32, n*sketchWidth)
	kernel.Gemm(false, false, n, sketchWidth, width, rows, width, s.axes, sketchWidth, false, out, sketchWidth, ws)
	return out
}

// of are the sketches of rows [n, width].
func (s *sketcher) of(rows []float32, width int, ws *kernel.Workspace) []int8 {
	projected := s.project(rows, width, ws)
	out := make([]int8, len(projected))
	for i, x := range projected {
		if j := i % sketchWidth; s.steps[j] > 0 {
			out[i] = int8(min(max(math.RoundToEven(float64((x-s.centre[j])/s.steps[j])), -math.MaxInt8), math.MaxInt8))
		}
	}
	return out
}

// query projects and quantises an image's features. Its dot product with a sketch estimates their similarity, up to a constant from the sketches' centre.
func (s *sketcher) query(probe []float32) []int16 {
	along := s.project(probe, len(probe), new(kernel.Workspace))
	most := float32(0)
	for j := range along {
		along[j] *= s.steps[j]
		most = max(most, along[j], -along[j])
	}
	out := make([]int16, sketchWidth)
	for j, x := range along {
		if most > 0 {
			out[j] = int16(math.RoundToEven(float64(x / most * math.MaxInt16)))
		}
	}
	return out
}

// likeliest are the n entries whose sketches have the largest products with those of an image, the earlier among equals, in no order.
func (l *large) likeliest(probe []float32, n int) []int {
	question := l.sketcher.query(probe)
	all := largest{most: n}
	var lock sync.Mutex
	divide(len(l.blocks), func(next func() (int, bool)) {
		found, room := largest{most: n}, make([]int32, blockRows)
		for b, ok := next(); ok; b, ok = next() {
			scores := room[:l.blocks[b].rows]
			kernel.Scores(scores, l.blocks[b].sketches, question)
			found.add(scores, l.starts[b])
		}
		lock.Lock()
		defer lock.Unlock()
		all.kept = append(all.kept, found.kept...)
	})
	all.shrink()
	entries := make([]int, len(all.kept))
	for i, key := range all.kept {
		entries[i] = int(uint32(key))
	}
	return entries
}

// best are, of some entries, those nearest to an image of each of the k nearest identities, and some more, in the gallery's order: products in
// float32 say which are worth exact ones.
func (g *Gallery) best(probe []float32, entries []int, k int) []int {
	const more = 16 // cosines that differ in the last bits alone may change places
	const piece = 64
	cosines := make([]float32, len(entries))
	divide((len(entries)+piece-1)/piece, func(next func() (int, bool)) {
		ws, room := new(kernel.Workspace), make([]float32, piece*g.Width)
		for i, ok := next(); ok; i, ok = next() {
			some := entries[i*piece : min((i+1)*piece, len(entries))]
			g.rows(room, some)
			kernel.Gemm(false, false, len(some), 1, g.Width, room, g.Width, probe, 1, false, cosines[i*piece:], 1, ws)
		}
	})
	order := subset.All(len(entries))
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Or(cmp.Compare(cosines[b], cosines[a]), cmp.Compare(entries[a], entries[b]))
	})
	var out []int
	people := map[string]int{}
	for _, i := range order {
		name := g.Identities[entries[i]]
		if len(people) == k+more {
			break
		}
		if people[name]++; people[name] <= more {
			out = append(out, entries[i])
		}
	}
	slices.Sort(out)
	return out
}

// largest keeps the largest scores, each turned round above its entry, so that the smallest of these numbers are theirs.
type largest struct {
	most int
	kept []uint64
	low  int64 // scores up to this are not among the most
	full bool
}

func (l *largest) add(scores []int32, first int) {
	if !l.full {
		l.low = math.MinInt64
	}
	for i, s := range scores {
		if int64(s) <= l.low {
			continue
		}
		l.kept = append(l.kept, uint64(uint32(s)^math.MaxInt32)<<32|uint64(first+i))
		if len(l.kept) == 2*l.most {
			l.shrink()
			l.low, l.full = int64(int32(uint32(l.kept[l.most-1]>>32)^math.MaxInt32)), true
		}
	}
}

func (l *largest) shrink() {
	slices.Sort(l.kept)
	l.kept = l.kept[:min(l.most, len(l.kept))]
}
