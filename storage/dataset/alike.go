package dataset

import (
	"bytes"
	"math"
	"slices"

	"pupil/augment"
)

// signature is what an image looks like from afar: its lowest frequencies (DCT-II) from the slowest on, but for the mean, as a vector of length
// signatureLength. It hardly changes when the image is saved in another size, format or quality. All zeros: an image of one tone, which is like
// no other.
type signature [signatureWaves*signatureWaves - 1]int8

const (
	signatureWaves  = 8
	signatureLength = 127
	signatureSide   = 64 // pixels of the shorter side that are enough

	// Squared distance of copies. A photograph in two sizes has 0 to 40. Of 3,457 photographs of flowers all but some 40 have no other within 1,000;
	// of 4,000 aeroplanes of CIFAR-10, where one sky is like another, 10 have one within this.
	sameSignature = 160
)

// signatureOf describes an image that can be decoded, and returns its mean brightness.
func signatureOf(data []byte) (v signature, brightness uint8, err error) {
	m, err := augment.DecodeAtLeast(data, 1, signatureSide)
	if err != nil {
		return v, 0, err
	}
	across, down := waves(m.Width), waves(m.Height)
	var sums [signatureWaves * signatureWaves]float64
	for y := range m.Height {
		var row [signatureWaves]float64
		for x, p := range m.Pix[y*m.Width:][:m.Width] {
			for i, w := range across[x] {
				row[i] += w * float64(p)
			}
		}
		for j, w := range down[y] {
			for i, s := range row {
				sums[j*signatureWaves+i] += w * s
			}
		}
	}
	length, brightness := 0.0, uint8(sums[0]/float64(m.Width*m.Height))
	for _, s := range sums[1:] {
		length += s * s
	}
	const contrast = 1 // of 255: the least deviation that says something
	if length = math.Sqrt(length); length < contrast*float64(m.Width*m.Height) {
		return v, brightness, nil
	}
	for i, k := range slowest {
		v[i] = int8(math.RoundToEven(signatureLength * sums[k] / length))
	}
	return v, brightness, nil
}

// slowest lists the frequencies, down * signatureWaves + across, from the slowest on.
var slowest = func() (all [len(signature{})]int) {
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

func (a *signature) near(b *signature) bool {
	sum := 0
	for i, x := range a {
		d := int(x) - int(b[i])
		if sum += d * d; sum > sameSignature {
			return false
		}
	}
	return true
}

// signatureIndex finds what is alike among many, by locality-sensitive hashing: the slowest frequencies sort them into coarse cells, in four ways
// whose borders lie elsewhere. Copies share a cell in at least one of these, but for one pair in some hundreds.
type signatureIndex [4]map[signatureCell][]int

type signatureCell [10]int8

func cellOf(v *signature, way int) (c signatureCell) {
	const width = 40
	for i := range c {
		c[i] = int8((int(v[i]) + signatureLength + (way+i)%len(signatureIndex{})*width/len(signatureIndex{})) / width)
	}
	return c
}

func (l *signatureIndex) add(i int, v *signature) {
	for way := range l {
		if l[way] == nil {
			l[way] = map[signatureCell][]int{}
		}
		c := cellOf(v, way)
		l[way][c] = append(l[way][c], i)
	}
}

// find returns one of all that is like v, and whether there is one.
func (l *signatureIndex) find(all []signature, v *signature) (int, bool) {
	for way := range l {
		for _, j := range l[way][cellOf(v, way)] {
			if v.near(&all[j]) {
				return j, true
			}
		}
	}
	return 0, false
}

// group puts different images of one class together that look the same, in the order of the first of each group. images are their numbers
// among all.
func group(all []signature, images []int) [][]int {
	var groups [][]int
	place := map[int]int{} // of the group that an image has begun
	seen := signatureIndex{}
	for _, i := range images {
		v := &all[i]
		if first, ok := seen.find(all, v); ok {
			groups[place[first]] = append(groups[place[first]], i)
			continue
		}
		place[i] = len(groups)
		groups = append(groups, []int{i})
		if *v != (signature{}) {
			seen.add(i, v)
		}
	}
	return groups
}

// different lists by label + 1 the images that can be read, each once however often its bytes are there, in the order of their bytes' SHA-256.
func (v *Survey) different(s *Source) [][]int {
	byClass := make([][]int, len(s.Classes)+1)
	known := map[[32]byte]bool{}
	for i, m := range s.Images {
		if sum := v.sums[i]; sum != [32]byte{} && !known[sum] {
			known[sum] = true
			byClass[m.Label+1] = append(byClass[m.Label+1], i)
		}
	}
	for _, images := range byClass {
		slices.SortFunc(images, func(a, b int) int { return bytes.Compare(v.sums[a][:], v.sums[b][:]) })
	}
	return byClass
}

// findCopies groups the images of each class.
func (v *Survey) findCopies(s *Source) {
	for i, images := range v.different(s) {
		groups := group(v.signatures, images)
		copies := len(images) - len(groups)
		if 2*copies > len(images) && i > 0 {
			v.Scenes = append(v.Scenes, s.Classes[i-1])
			groups = slices.Collect(slices.Chunk(images, 1))
		} else {
			v.Copies += copies
		}
		v.groups = append(v.groups, groups)
	}
}
