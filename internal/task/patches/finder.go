package patches

import (
	"cmp"
	"context"
	"image"
	"math"
	"slices"

	"pupil/internal/data/target"
)

// Image is the patches of a labelled image, in a square grid.
type Image struct {
	Features []float32 // [patches, width]
	Shares   []float32 // [patches, kinds]; see scene.Label
}

// Finder finds objects that labels lack: places of the size of a small object of some class, in which a head sees that class as clearly as in the
// labelled ones, although the label has something else there and all around.
type Finder struct {
	head    *Head
	grid    int
	classes []usual
}

// usual is what the labelled objects of a class are like.
type usual struct {
	size  image.Point // of the middle of a small one, in patches; zero: there are none
	score float64     // the head's mean probability in one
}

// Miss is a place that looks like an object.
type Miss struct {
	Box   target.Rect // as fractions of the image
	Score float64
}

// NewFinder learns from some images. The classes are their first kinds.
func NewFinder(ctx context.Context, images []Image, grid, width, classes int) (f *Finder, err error) {
	p := Problem{Width: width, Kinds: len(images[0].Shares) / (grid * grid)}
	for _, m := range images {
		p.Add(m.Features, m.Shares, Enough/len(images))
	}
	f = &Finder{grid: grid, classes: make([]usual, classes)}
	if f.head, err = p.Fit(ctx); err != nil {
		return nil, err
	}
	widths, heights, scores := make([][]int, classes), make([][]int, classes), make([][]float64, classes)
	for _, m := range images {
		answers := f.answer(m)
		for class := range classes {
			for _, region := range f.regions(func(patch int) bool { return m.Shares[patch*p.Kinds+class] >= 0.25 }) {
				var box image.Rectangle
				sum := 0.0
				for _, at := range region {
					box, sum = box.Union(image.Rectangle{at, at.Add(image.Pt(1, 1))}), sum+answers[f.patch(at)*p.Kinds+class]
				}
				widths[class], heights[class] = append(widths[class], box.Dx()), append(heights[class], box.Dy())
				scores[class] = append(scores[class], sum/float64(len(region)))
			}
		}
	}
	for class, all := range scores {
		if all != nil {
			small := image.Pt(quantile(widths[class], 0.25), quantile(heights[class], 0.25))
			f.classes[class] = usual{small.Sub(small.Sub(image.Pt(2, 2)).Div(2)), quantile(all, 0.15)}
		}
	}
	return f, nil
}

// Missed returns an image's misses by class, the clearest first.
func (f *Finder) Missed(m Image) [][]Miss {
	const least = 0.6 // probability
	answers, kinds, whole := f.answer(m), len(f.head.Bias), image.Rect(0, 0, f.grid, f.grid)
	found := make([][]Miss, len(f.classes))
	for class, u := range f.classes {
		seen := f.sums(func(patch int) float64 { return answers[patch*kinds+class] })
		claimed := f.sums(func(patch int) float64 { // is unknown, or of this class
			rest := 1.0
			for kind, share := range m.Shares[patch*kinds:][:kinds] {
				if kind != class {
					rest -= float64(share)
				}
			}
			return rest
		})
		own := f.sums(func(patch int) float64 { return float64(m.Shares[patch*kinds+class]) })
		var all []Miss
		for i := 0; i < f.grid*f.grid && u.size.X > 0; i++ {
			r := image.Rectangle{Max: u.size}.Add(image.Pt(i%f.grid, i/f.grid))
			if !r.In(whole) || own.mean(r.Inset(-1).Intersect(whole)) > 1e-6 || claimed.mean(r) > 0.2 || seen.mean(r) < max(least, u.score) {
				continue
			}
			box := target.Rect{float64(r.Min.X), float64(r.Min.Y), float64(r.Max.X), float64(r.Max.Y)}
			all = append(all, Miss{box.Scaled(1/float64(f.grid), 1/float64(f.grid)), seen.mean(r)})
		}
		slices.SortStableFunc(all, func(a, b Miss) int { return cmp.Compare(b.Score, a.Score) })
		for _, miss := range all {
			if !slices.ContainsFunc(found[class], func(better Miss) bool { return touch(better.Box, miss.Box) }) {
				found[class] = append(found[class], miss)
			}
		}
	}
	return found
}

func touch(a, b target.Rect) bool { return a.Within(b).Width() >= 0 && a.Within(b).Height() >= 0 }

// answer returns the head's probabilities.
func (f *Finder) answer(m Image) []float64 {
	logs, probabilities := make([]float32, len(m.Shares)), make([]float64, len(m.Shares))
	f.head.Answer(logs, m.Features)
	for i, v := range logs {
		probabilities[i] = math.Exp(float64(v))
	}
	return probabilities
}

func (f *Finder) patch(at image.Point) int { return at.Y*f.grid + at.X }

// regions returns the connected sets of some patches.
func (f *Finder) regions(has func(patch int) bool) (all [][]image.Point) {
	taken, whole := make([]bool, f.grid*f.grid), image.Rect(0, 0, f.grid, f.grid)
	for i := range taken {
		var region []image.Point
		for next := []image.Point{{i % f.grid, i / f.grid}}; len(next) > 0; next = next[1:] {
			if p := next[0]; p.In(whole) && !taken[f.patch(p)] && has(f.patch(p)) {
				taken[f.patch(p)], region = true, append(region, p)
				next = append(next, image.Pt(p.X-1, p.Y), image.Pt(p.X+1, p.Y), image.Pt(p.X, p.Y-1), image.Pt(p.X, p.Y+1))
			}
		}
		if region != nil {
			all = append(all, region)
		}
	}
	return all
}

// sums is a summed-area table.
type sums [][]float64

func (f *Finder) sums(value func(patch int) float64) sums {
	s := sums(slices.Collect(slices.Chunk(make([]float64, (f.grid+1)*(f.grid+1)), f.grid+1)))
	for i := range f.grid * f.grid {
		x, y := i%f.grid, i/f.grid
		s[y+1][x+1] = value(i) + s[y][x+1] + s[y+1][x] - s[y][x]
	}
	return s
}

func (s sums) mean(r image.Rectangle) float64 {
	return (s[r.Max.Y][r.Max.X] - s[r.Min.Y][r.Max.X] - s[r.Max.Y][r.Min.X] + s[r.Min.Y][r.Min.X]) / float64(r.Dx()*r.Dy())
}

func quantile[T cmp.Ordered](values []T, q float64) T {
	slices.Sort(values)
	return values[int(q*float64(len(values)))]
}
