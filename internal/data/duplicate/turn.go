package duplicate

import (
	"math"

	"pupil/internal/kernel/vector"
)

// Spectrum holds the amplitudes of an image's lowest frequencies, scaled to length 1. It does not change when the image is turned by right angles or
// mirrored, nor with brightness and contrast, so it finds the pairs that are worth giving to [Turned].
type Spectrum [signatureWaves * signatureWaves]float32

var gridWaves = waves(fineGrid)

// Spectrum computes it. Mirroring changes only the signs of a DCT, and transposing swaps its two axes. So the sum of two swapped amplitudes goes on one
// side of the diagonal, and their difference on the other.
func (p *Thumbnail) Spectrum() (v Spectrum) {
	g := p.Grid()
	var sums [signatureWaves][signatureWaves]float64
	for y, down := range gridWaves {
		var row [signatureWaves]float64
		for x, across := range gridWaves {
			for i, w := range across {
				row[i] += float64(w * float64(g[y*fineGrid+x]))
			}
		}
		for j, w := range down {
			for i, s := range row {
				sums[j][i] += float64(w * s)
			}
		}
	}
	for j := range signatureWaves {
		for i := range j + 1 {
			a, b, weight := math.Abs(sums[j][i]), math.Abs(sums[i][j]), float64(i+j) // without it, the lowest frequencies would decide alone
			v[i*signatureWaves+j] = float32(weight * math.Abs(a-b))
			v[j*signatureWaves+i] = float32(weight * (a + b))
		}
	}
	vector.Normalise(v[:])
	return v
}

// Turned is the [Likeness] of two whole images once one is turned by right angles or mirrored. It is 0 unless that matches far better than the images do as
// they are, since similar symmetrical objects match in several ways.
func Turned(a, b *Thumbnail) float32 {
	const clearly = 4 // ratio of the differences
	first, second, best := a.Grid(), b.Grid(), float32(0)
	var likeliest Grid
	for way := 1; way < 8; way++ {
		turned := second.turn(way)
		if c := vector.Dot32(first[:], turned[:]); c > best {
			best, likeliest = c, turned
		}
	}
	if likeness := compareEdges(first, likeliest); clearly*(1-likeness) < 1-compareEdges(first, second) {
		return likeness
	}
	return 0
}

// turn applies one of the eight symmetries of a square. The bits of way mirror left to right, mirror top to bottom, and transpose.
func (g *Grid) turn(way int) (turned Grid) {
	for i, v := range g {
		x, y := i%fineGrid, i/fineGrid
		if way&1 != 0 {
			x = fineGrid - 1 - x
		}
		if way&2 != 0 {
			y = fineGrid - 1 - y
		}
		if way&4 != 0 {
			x, y = y, x
		}
		turned[y*fineGrid+x] = v
	}
	return turned
}
