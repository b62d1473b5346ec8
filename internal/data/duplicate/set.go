package duplicate

import (
	"slices"
	"sync"

	"pupil/augment"
)

// MostVersions is how many files one photograph may have. More images that look the same are those of a fixed camera, or of one product.
const MostVersions = 6

// Of returns the signature of an encoded image, or nil if that cannot be decoded.
func Of(data []byte) *Signature {
	grey, err := augment.DecodeAtLeast(data, 1, SignedSide)
	if err != nil {
		return nil
	}
	v, _ := Sign(grey)
	return &v
}

// Set recognises the copies of some images. Several goroutines may use it, and a nil Set is empty.
type Set struct {
	all   []Signature
	index func() *signatureIndex
}

// NewSet returns the set of some signatures, which it keeps, or nil if there are none.
func NewSet(all []Signature) *Set {
	if len(all) == 0 {
		return nil
	}
	return &Set{all, sync.OnceValue(func() *signatureIndex {
		index := new(signatureIndex)
		for i := range all {
			index.add(i, &all[i])
		}
		return index
	})}
}

// Has reports whether the image of a signature, which may be nil, is a copy of one in the set. Where many images look alike, being near one of them proves
// nothing, so a copy must be far nearer to its original than to the rest (Lowe 2004).
func (s *Set) Has(v *Signature) bool {
	const ratio = 8 // of the squared distances
	if s == nil || v == nil || *v == (Signature{}) {
		return false
	}
	if _, found := s.index().find(s.all, v); !found {
		return false
	}
	var near []int
	for i := range s.all {
		if d := v.distance(&s.all[i], ratio*(sameSignature+1)); d <= ratio*(sameSignature+1) {
			near = append(near, d)
		}
	}
	slices.Sort(near)
	return len(near) <= MostVersions || near[MostVersions] > ratio*(near[0]+1)
}

// Nearest returns the place of the signature that is most like a, or -1 if none could be of a copy. Any of them may be nil.
func (a *Signature) Nearest(others []*Signature) int {
	nearest, least := -1, sameSignature+1
	for i, b := range others {
		if a == nil || b == nil {
			continue
		}
		if d := a.distance(b, least); d < least {
			nearest, least = i, d
		}
	}
	return nearest
}
