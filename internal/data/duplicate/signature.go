// Package duplicate recognises copies of an image from its pixels, at two levels of detail.
//
// A [Signature] takes 63 bytes and can be indexed, so it finds resized and recompressed copies among any number of images without a network. A
// [Thumbnail] takes 1 KB and also recognises crops and mirror images, but only compares pairs that the caller already suspects.
package duplicate

import (
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
)

// Signature holds an image's lowest frequencies (DCT-II) without the mean, in ascending order and scaled to a fixed length. It barely changes with size, format
// or quality. An image of a single tone has the zero signature, which matches nothing.
type Signature [signatureWaves*signatureWaves - 1]int8

const (
	signatureWaves  = 8
	signatureLength = 127

	// The largest squared distance between copies. Two sizes of a photograph are 0 to 40 apart. Of 3,457 photographs of flowers, about 40 have
	// another within 1,000. Of 4,000 CIFAR-10 aeroplanes, whose skies are all similar, 10 have another within this limit.
	sameSignature = 160
)

// SignedSide is how many pixels the shorter side of an image needs for Sign.
const SignedSide = 64

// Sign returns the signature and the mean brightness of a grey image.
func Sign(m *augment.Image) (v Signature, brightness uint8) {
	across, down := waves(m.Width), waves(m.Height)
	var sums [signatureWaves * signatureWaves]float64
	for y := range m.Height {
		var row [signatureWaves]float64
		for x, p := range m.Pix[y*m.Width:][:m.Width] {
			for i, w := range across[x] {
				row[i] += float64(w * float64(p))
			}
		}
		for j, w := range down[y] {
			for i, s := range row {
				sums[j*signatureWaves+i] += float64(w * s)
			}
		}
	}
	length, brightness := 0.0, uint8(sums[0]/float64(m.Width*m.Height))
	for _, s := range sums[1:] {
		length += float64(s * s)
	}
	const contrast = 1 // grey levels of deviation below which an image is a single tone
	if length = math.Sqrt(length); length < contrast*float64(m.Width*m.Height) {
		return v, brightness
	}
	for i, k := range slowest {
		v[i] = int8(math.RoundToEven(signatureLength * sums[k] / length))
	}
	return v, brightness
}

// slowest lists the frequencies in ascending order, each as down * signatureWaves + across.
var slowest = func() (all [len(Signature{})]int) {
	for i := range all {
		all[i] = i + 1
	}
	square := func(k int) int { x, y := k%signatureWaves, k/signatureWaves; return x*x + y*y }
	slices.SortStableFunc(all[:], func(a, b int) int { return square(a) - square(b) })
	return all
}()

// waves returns the values of the lowest frequencies at each of n pixels, of mean square 1.
func waves(n int) [][signatureWaves]float64 {
	all := make([][signatureWaves]float64, n)
	for x := range all {
		all[x][0] = 1
		for k := 1; k < signatureWaves; k++ {
			all[x][k] = math.Sqrt2 * math.Cos(math.Pi*float64(k)*(float64(x)+0.5)/float64(n))
		}
	}
	return all
}

func (a *Signature) near(b *Signature) bool { return a.distance(b, sameSignature) <= sameSignature }

// distance returns the squared distance, or any larger number than a limit that it exceeds.
func (a *Signature) distance(b *Signature, limit int) (sum int) {
	for i, x := range a {
		d := int(x) - int(b[i])
		if sum += d * d; sum > limit {
			break
		}
	}
	return sum
}

// signatureIndex finds near signatures by locality-sensitive hashing. The lowest frequencies select a cell in each of four offset grids, and all but one in
// several hundred pairs of copies share a cell.
type signatureIndex [4]map[signatureCell][]int

type signatureCell [10]int8

func cellOf(v *Signature, way int) (c signatureCell) {
	const width = 40
	for i := range c {
		c[i] = int8((int(v[i]) + signatureLength + (way+i)%len(signatureIndex{})*width/len(signatureIndex{})) / width)
	}
	return c
}

func (l *signatureIndex) add(i int, v *Signature) {
	for way := range l {
		if l[way] == nil {
			l[way] = map[signatureCell][]int{}
		}
		c := cellOf(v, way)
		l[way][c] = append(l[way][c], i)
	}
}

// find returns the index in all of an added signature that is near v.
func (l *signatureIndex) find(all []Signature, v *Signature) (int, bool) {
	for way := range l {
		for _, j := range l[way][cellOf(v, way)] {
			if v.near(&all[j]) {
				return j, true
			}
		}
	}
	return 0, false
}

// Group groups the images with near signatures, in order of first appearance. The images are indices into all.
func Group(all []Signature, images []int) [][]int {
	var groups [][]int
	place := map[int]int{} // index in groups, by first image
	seen := signatureIndex{}
	for _, i := range images {
		v := &all[i]
		if first, ok := seen.find(all, v); ok {
			groups[place[first]] = append(groups[place[first]], i)
			continue
		}
		place[i] = len(groups)
		groups = append(groups, []int{i})
		if *v != (Signature{}) {
			seen.add(i, v)
		}
	}
	return groups
}

// Identical groups the indices of equal checksums, in order of first appearance. It omits unique checksums and zero ones.
func Identical[Sum comparable](sums []Sum) [][]int {
	var zero Sum
	first, same := make(map[Sum]int, len(sums)), subset.Partition(subset.All(len(sums)))
	for i, sum := range sums {
		if j, known := first[sum]; known {
			same.Join(i, j)
		} else if sum != zero {
			first[sum] = i
		}
	}
	return same.Groups()
}
