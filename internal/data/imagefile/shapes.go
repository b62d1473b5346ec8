package imagefile

// Side is the shorter side to which large images are reduced. Init, check and the studio all do so, and the feature cache then serves all three.
const Side = 384

// Shapes counts the images of a collection that are far from square.
type Shapes struct{ all, long, strips int }

// Add counts an image by its width divided by its height.
func (s *Shapes) Add(aspect float32) {
	s.all++
	if max(aspect, 1/aspect) > 1.6 { // a centred square shows little more than half
		s.long++
	}
	if max(aspect, 1/aspect) >= 2 {
		s.strips++
	}
}

// Long reports whether many are far from square.
func (s Shapes) Long() bool { return 20*s.long > s.all || 50*s.strips > s.all }
