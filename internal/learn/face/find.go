package face

import (
	"cmp"
	"fmt"
	"slices"

	"pupil/augment"
)

// Scores, from photographs of 17 people. Of the upright faces, 95% reached sure; none did on its side, and the best upside down came just short of it.
const (
	least  = 0.7  // of a face; ears and patches of skin reach 0.6
	strong = 0.85 // of a face in a turned image, or within another face's box
	sure   = 0.92 // of a face that shows its image to be upright
)

// Limits of the search, in pixels.
const (
	largest  = 448     // side of a face that the network still outlines well; it sees a larger one in pieces
	smallest = 8       // side of an image that can have a face
	finest   = 1 << 24 // a larger image is searched only in smaller copies
	probed   = 1 << 22 // likewise, while it is not known which side is up
)

// MaxFaces is the most faces that an image may have.
const MaxFaces = 2000

// ErrCrowd is the error for an image with more than MaxFaces.
var ErrCrowd = fmt.Errorf("it has more than %d faces; cut it into parts", MaxFaces)

// Find returns the faces of an image, the largest first. Unless one of them is certain, it also tries the image on its sides and upside down. The points
// of such a face are turned with it, so that Align sets it upright.
func (f *Finder) Find(img *augment.Image) ([]Face, error) { return f.find(img, true) }

func (f *Finder) find(img *augment.Image, turning bool) ([]Face, error) {
	levels := pyramid(img)
	found, err := f.search(levels, 0)
	if err == nil && turning && best(found) < sure {
		found, err = f.turn(levels, found)
	}
	if err != nil {
		return nil, err
	}
	faces, err := merge(found)
	slices.SortStableFunc(faces, func(a, b Face) int { return cmp.Compare(b.Area(), a.Area()) })
	return faces, err
}

// sighting is a face as one level shows it, in the pixels of the whole image.
type sighting struct {
	Face
	factor int // of its level
}

func best(found []sighting) (score float64) {
	for _, s := range found {
		score = max(score, s.Score)
	}
	return score
}

// turn returns the sightings of the quarter turn that clearly shows a better face than the upright image, or else the upright ones.
func (f *Finder) turn(levels []level, upright []sighting) ([]sighting, error) {
	const margin = 0.01
	large := slices.IndexFunc(levels, func(l level) bool { return l.pixels() <= probed })
	if large < 0 {
		return upright, nil
	}
	chosen, turns, bar := upright, 0, max(strong, best(upright)+margin)
	for quarters := 1; quarters < 4; quarters++ {
		found, err := f.search(levels[large:], quarters)
		if err != nil {
			return nil, err
		}
		if best(found) > bar {
			chosen, turns, bar = found, quarters, best(found)
		}
	}
	if turns == 0 {
		return upright, nil
	}
	fine, err := f.search(levels[:large], turns)
	return append(fine, chosen...), err
}

// search scans levels after so many clockwise quarter turns. Each level leaves the faces that are too large or small for it to the others.
func (f *Finder) search(levels []level, quarters int) (found []sighting, err error) {
	const tiny = 20
	for _, l := range levels {
		v := view{l.Image, quarters}
		for _, t := range v.tiles() {
			faces, err := f.scan(v, t)
			if err != nil {
				return nil, err
			}
			for _, face := range faces {
				if t.owns(face) && (l.last || face.side() <= largest) && (l.first || face.side() >= tiny) {
					found = append(found, sighting{face.moved(v.back).Scaled(float64(l.factor)), l.factor})
				}
			}
		}
	}
	return found, nil
}

// merge joins the sightings of each face. The most confident sighting decides that there is a face, and the finest one that agrees with it gives the position.
func merge(found []sighting) ([]Face, error) {
	const (
		same   = 0.6  // overlap of boxes that agree
		worse  = 0.03 // by which the score of one that agrees may be lower
		inside = 0.7  // share of a box in another, from which it may be a piece of that face
	)
	slices.SortStableFunc(found, func(a, b sighting) int { return cmp.Compare(b.Score, a.Score) })
	var kept []sighting
	for _, s := range found {
		at := slices.IndexFunc(kept, func(k sighting) bool {
			return k.overlap(s.Face) > apart || s.Score < strong && s.factor < k.factor && k.shared(s.Face) > inside*s.Area()
		})
		switch {
		case at < 0 && len(kept) == MaxFaces:
			return nil, ErrCrowd
		case at < 0:
			kept = append(kept, s)
		case s.factor < kept[at].factor && s.Score >= kept[at].Score-worse && s.overlap(kept[at].Face) > same:
			kept[at] = s
		}
	}
	faces := make([]Face, len(kept))
	for i, s := range kept {
		faces[i] = s.Face
	}
	return faces, nil
}
