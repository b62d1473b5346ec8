// Package detector turns the outputs of a teacher that finds objects into boxes, by a [Finder].
//
// OWL-ViT or OWLv2 gives each patch of an image an embedding and a box, and neither depends on what is sought. They are computed once and stored. A [Head]
// then compares the embeddings with those of some words, so other words or new annotations cost no second pass.
//
// All results have the same bits on every processor.
package detector

import (
	"image"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
)

// Network is the shape of a detector's outputs.
type Network struct {
	Size   int  // of its input, in pixels
	Grid   int  // patches along a side
	Query  int  // width of an embedding
	Padded bool // it sees an image in its own proportions, on a black square

	Trained int // the Grid that it was trained with, if its boxes are to be corrected for a smaller one; else 0
}

// row is the number of values that are kept of a patch: its embedding, a bias, and its box. The product of the embedding with a text's unit vector, plus
// the bias, is the text's logit. The box is in fractions of the view, less a half, so that float16 holds it to a fifth of a pixel.
func (n Network) row() int { return n.Query + 5 }

// Width is the number of values that are kept of one view.
func (n Network) Width() int { return n.Grid * n.Grid * n.row() }

// MaxTiles is the most tiles along a side of an image.
const MaxTiles = 4

// Views returns the parts of an image that the network sees: the whole, and then a square of overlapping tiles if there are two or more along a side.
func Views(tiles int) []target.Rect {
	const shared = 0.2 // of a tile's side, with its neighbour
	all := []target.Rect{{0, 0, 1, 1}}
	side := 1 / (float64(tiles) - float64(float64(tiles-1)*shared))
	for i := 0; i < tiles*tiles && tiles > 1; i++ {
		x, y := float64(i%tiles)*(1-side)/float64(tiles-1), float64(i/tiles)*(1-side)/float64(tiles-1)
		all = append(all, target.Rect{x, y, x + side, y + side})
	}
	return all
}

// Tiles returns how many tiles along a side give objects enough patches. small is their size as a share of the image's, and pixels the image's longer side.
func (n Network) Tiles(small float64, pixels int) int {
	const (
		enough   = 2 // patches along an object's side
		wanted   = 3 // if there are to be tiles at all
		enlarged = 2 // the most that a tile is, since more would show nothing new
	)
	patches := small * float64(n.Grid)
	if patches == 0 || patches >= enough {
		return 1
	}
	return max(1, min(int(math.Ceil(wanted/patches)), enlarged*pixels/n.Size, MaxTiles))
}

// Reduced returns the smaller input at which the network still finds large objects, in less than half of the time.
func (n Network) Reduced() int { return max(1, n.Grid*2/3) * (n.Size / n.Grid) }

// Large is the size from which objects are found at the Reduced input, as a share of the image's. It is two of OWL-ViT's patches there.
const Large = 2.0 / 16

// AreLarge reports whether three quarters of each class's objects in some targets are Large, and there are any. Each image has one vote for a class,
// since a single distant herd would otherwise decide a small sample.
func AreLarge(targets []string) bool {
	images, small := map[string]float64{}, map[string]float64{}
	for _, text := range targets {
		objects, _ := target.DecodeObjects(text) // a damaged target has none
		counts := map[string]float64{}
		for _, b := range objects.Boxes {
			counts[b.Class]++
		}
		for _, b := range objects.Boxes {
			if images[b.Class] += 1 / counts[b.Class]; b.Box.Area() < Large*Large {
				small[b.Class] += 1 / counts[b.Class]
			}
		}
	}
	for class := range small {
		if small[class] > images[class]/4 {
			return false
		}
	}
	return len(images) > 0
}

// Cut returns the pixels of a view, and the shares of their width and height that are not padding.
func (n Network) Cut(img *augment.Image, view target.Rect) (pixels *augment.Image, filled [2]float64) {
	at := view.Scaled(float64(img.Width), float64(img.Height))
	r := image.Rect(int(at[0]), int(at[1]), min(img.Width, int(math.Ceil(at[2]))), min(img.Height, int(math.Ceil(at[3]))))
	if longer := max(r.Dx(), r.Dy()); n.Padded && longer > 2*n.Size { // or the square of a strip could fill the memory
		img = cut(img, r, r.Size()).Resized(max(1, r.Dx()*n.Size/longer), max(1, r.Dy()*n.Size/longer))
		r = image.Rect(0, 0, img.Width, img.Height)
	}
	size := r.Size()
	if n.Padded {
		size = image.Pt(max(size.X, size.Y), max(size.X, size.Y))
	}
	return cut(img, r, size), [2]float64{float64(r.Dx()) / float64(size.X), float64(r.Dy()) / float64(size.Y)}
}

// cut copies a rectangle of an image to the top left of a black one.
func cut(img *augment.Image, r image.Rectangle, size image.Point) *augment.Image {
	c := img.Channels
	out := &augment.Image{Width: size.X, Height: size.Y, Channels: c, Pix: make([]uint8, size.X*size.Y*c)}
	for y := range r.Dy() {
		copy(out.Pix[y*size.X*c:], img.Pix[((r.Min.Y+y)*img.Width+r.Min.X)*c:][:r.Dx()*c])
	}
	return out
}

// Patches returns what is kept of a view, given the network's map [Grid, Grid, Query + 6] and what Cut has filled. It follows the class and box predictors
// of transformers' OwlViTForObjectDetection.
func (n Network) Patches(outputs []float32, filled [2]float64) []float32 {
	kept, patch := make([]float32, 0, n.Width()), 0
	for out := range slices.Chunk(outputs, n.Query+6) {
		embedding, shift, scale, squares := out[:n.Query], float64(out[n.Query]), float64(out[n.Query+1]), 0.0
		if scale > 0 { // ELU, plus 1
			scale++
		} else {
			scale = elementary.Exp(max(scale, -700))
		}
		for _, v := range embedding {
			squares += float64(float64(v) * float64(v))
		}
		factor := float32(scale / (math.Sqrt(squares) + 1e-6))
		for _, v := range embedding {
			kept = append(kept, v*factor)
		}
		kept = append(kept, float32(shift*scale))
		for i, edge := range n.box(out[n.Query+2:], patch) {
			kept = append(kept, float32(min(max(edge/filled[i%2], 0), 1)-0.5))
		}
		patch++
	}
	return kept
}

// box decodes a patch's logits for its centre and its size. Zeros stand for a box of the patch's size around its lower right corner.
func (n Network) box(logits []float32, patch int) target.Rect {
	var v [4]float64
	for i, cells := range [4]int{patch%n.Grid + 1, patch/n.Grid + 1, 1, 1} {
		usual := float64(cells) / float64(n.Grid)
		if i < 2 && n.Trained > n.Grid { // the network expects the corner half of a trained patch from the centre
			usual += 0.5/float64(n.Trained) - 0.5/float64(n.Grid)
		}
		z := float64(logits[i]) + elementary.Log((usual+1e-4)/(1-usual+1e-4))
		if v[i] = sigmoid(z); i >= 2 && n.Trained > n.Grid {
			v[i] = sigmoid(z - n.excess(v[i]))
		}
	}
	x, y := float64(v[2]/2), float64(v[3]/2)
	return target.Rect{v[0] - x, v[1] - y, v[0] + x, v[1] + y}
}

// excess is by how much the logit of a box's side is too high on a smaller grid. OWL-ViT measures a small object in patches, but a large one partly by the
// patches' positions, which still span the trained grid. The constants were fitted to its own boxes at 768 pixels, from those at 384 and 480.
func (n Network) excess(side float64) float64 {
	const large, byPositions = 0.4, 0.5
	return float64(byPositions * min(1, side/large) * elementary.Log(float64(n.Trained)/float64(n.Grid)))
}

func sigmoid(z float64) float64 { return 1 / (1 + elementary.Exp(-max(z, -700))) }

func logit(p float64) float64 { return elementary.Log(p / (1 - p)) }
