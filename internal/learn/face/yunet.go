package face

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"pupil/internal/base/random/elementary"
	"pupil/internal/net/infer"
	"pupil/internal/net/onnxgraph"
)

// strides are the pixels from one cell of a map to the next, at each of YuNet's three scales.
var strides = [3]int{8, 16, coarsest}

const coarsest = 32

// maps are what YuNet gives at each scale: two scores, the box and the points of each cell.
var maps = [4]struct {
	name     string
	channels int
}{{"cls", 1}, {"obj", 1}, {"bbox", 4}, {"kps", 10}}

// apart is the largest overlap between the boxes of two faces, as in OpenCV.
const apart = 0.3

// pass is the network for one size of input, with its memory. It is not safe for concurrent use.
type pass struct {
	width, height int
	input         []float32
	inference     *infer.Inference
	values        []int // of the maps, by stride and then as in maps
}

func (f *Finder) newPass(width, height int) (*pass, error) {
	net, err := onnxgraph.Translate(f.file, height, width)
	if err != nil {
		return nil, err
	}
	g, p := net.Graph, &pass{width: width, height: height, input: make([]float32, width*height*3)}
	if g.Values[0].C != 3 {
		return nil, errors.New("it takes grey images")
	}
	for _, stride := range strides {
		for _, m := range maps {
			name := fmt.Sprintf("%s_%d", m.name, stride)
			v, ok := net.Outputs[name]
			if !ok {
				return nil, fmt.Errorf("it has no output %s", name)
			}
			if got, want := g.Values[v].Len(), width/stride*(height/stride)*m.channels; got != want {
				return nil, fmt.Errorf("its output %s has %d values, not %d", name, got, want)
			}
			p.values = append(p.values, v)
		}
	}
	frozen, err := infer.Freeze(g, infer.FreezeConfig{})
	if err == nil {
		p.inference, err = infer.New(frozen, infer.Config{Batch: 1, Values: slices.Compact(slices.Sorted(slices.Values(p.values)))})
	}
	return p, err
}

// scan returns the faces of a tile, in the pixels of its view.
func (f *Finder) scan(v view, t tile) (_ []Face, err error) {
	p := f.idle.take(t.Dx(), t.Dy())
	if p == nil {
		if p, err = f.newPass(t.Dx(), t.Dy()); err != nil {
			return nil, fmt.Errorf("the face finder, at %d x %d pixels: %w", t.Dx(), t.Dy(), err)
		}
	}
	defer f.idle.put(p)
	v.fill(p.input, t.Rectangle)
	if err := p.inference.Run(p.input); err != nil {
		return nil, err
	}
	cells := p.decode(t.Min.X, t.Min.Y)
	slices.SortStableFunc(cells, func(a, b Face) int { return cmp.Compare(b.Score, a.Score) })
	var faces []Face
	for _, cell := range cells {
		if slices.ContainsFunc(faces, func(better Face) bool { return better.overlap(cell) > apart }) {
			continue
		}
		if faces = append(faces, cell); len(faces) > MaxFaces {
			return nil, ErrCrowd
		}
	}
	return faces, nil
}

// decode returns a face for each cell whose score, the geometric mean of its two, is high enough. In units of the stride and from the cell's corner, the
// maps have the box's centre, the logarithms of its width and height, and the points.
func (p *pass) decode(left, top int) (faces []Face) {
	for s, stride := range strides {
		at := func(m int) []float32 { return p.inference.Value(p.values[s*len(maps)+m]) }
		class, object, boxes, points, columns := at(0), at(1), at(2), at(3), p.width/stride
		for i := range class {
			f := Face{Score: math.Sqrt(float64(min(max(class[i], 0), 1)) * float64(min(max(object[i], 0), 1)))}
			if !(f.Score >= least) {
				continue
			}
			x, y, b := float64(i%columns+left/stride), float64(i/columns+top/stride), boxes[4*i:]
			cx, cy, w, h := x+float64(b[0]), y+float64(b[1]), elementary.Exp(float64(b[2])), elementary.Exp(float64(b[3]))
			f.Box = [4]float64{cx - w/2, cy - h/2, cx + w/2, cy + h/2}
			for k := range f.Points {
				f.Points[k] = [2]float64{x + float64(points[10*i+2*k]), y + float64(points[10*i+2*k+1])}
			}
			if f = f.Scaled(float64(stride)); f.plausible() {
				faces = append(faces, f)
			}
		}
	}
	return faces
}

// pool keeps the passes that were used last, within a limit.
type pool struct {
	lock   sync.Mutex
	passes []*pass // the oldest first
}

// take returns nil if the pool has no pass of that size.
func (p *pool) take(width, height int) *pass {
	p.lock.Lock()
	defer p.lock.Unlock()
	for i, found := range slices.Backward(p.passes) {
		if found.width == width && found.height == height {
			p.passes = slices.Delete(p.passes, i, i+1)
			return found
		}
	}
	return nil
}

func (p *pool) put(used *pass) {
	const mostPasses, mostIdle = 64, 96 << 20
	p.lock.Lock()
	defer p.lock.Unlock()
	p.passes = append(p.passes, used)
	var bytes int64
	for i, kept := range slices.Backward(p.passes) {
		if bytes += kept.inference.Bytes() + 4*int64(len(kept.input)); kept != used && (bytes > mostIdle || len(p.passes)-i > mostPasses) {
			p.passes = slices.Delete(p.passes, 0, i+1)
			return
		}
	}
}
