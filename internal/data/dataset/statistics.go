package dataset

import (
	"fmt"
	"math"
	"slices"

	"pupil/augment"
)

// statistics sums pixels by channel, as the 8-bit values that training sees and in integers, so that the result is exact and
// does not depend on the order of the images.
type statistics struct {
	Coloured bool      `json:"coloured"`
	Differs  bool      `json:"differs,omitempty"` // an image has other pixels in augment.Repeated
	Pixels   uint64    `json:"pixels"`
	Sum      [3]uint64 `json:"sum"`
	Squares  [3]uint64 `json:"squares"`
}

// addEncoded decodes an image, over black where it is transparent, and adds its pixels.
func (s *statistics) addEncoded(encoded []byte) error {
	m, shared, err := augment.Interpolated.Decode(encoded, 3, [3]uint8{}, 0)
	if err != nil {
		return err
	}
	s.Differs = s.Differs || !shared
	if len(m.Pix) != 3*m.Width*m.Height {
		return fmt.Errorf("%d x %d pixels have %d values", m.Width, m.Height, len(m.Pix))
	}
	s.add(m.Pix)
	return nil
}

// moments has each value's square in the upper half, and the value in the lower.
var moments = func() (all [256]uint64) {
	for v := range all {
		all[v] = uint64(v*v)<<32 | uint64(v)
	}
	return all
}()

// add adds pixels in RGB.
func (s *statistics) add(pix []uint8) {
	const most = 1 << 16 // pixels whose squares fit into 32 bits
	for p := pix; len(p) >= 3 && !s.Coloured; p = p[3:] {
		s.Coloured = p[0] != p[1] || p[1] != p[2]
	}
	for p := range slices.Chunk(pix, 3*most) {
		var red, green, blue uint64 // not an array, so that they stay in registers
		for i := 2; i < len(p); i += 3 {
			red, green, blue = red+moments[p[i-2]], green+moments[p[i-1]], blue+moments[p[i]]
		}
		for i, both := range [3]uint64{red, green, blue} {
			s.Sum[i] += both & math.MaxUint32
			s.Squares[i] += both >> 32
		}
	}
	s.Pixels += uint64(len(pix) / 3)
}

// merge adds the sums of other images.
func (s *statistics) merge(o statistics) {
	s.Coloured, s.Differs = s.Coloured || o.Coloured, s.Differs || o.Differs
	s.Pixels += o.Pixels
	for i := range s.Sum {
		s.Sum[i] += o.Sum[i]
		s.Squares[i] += o.Squares[i]
	}
}

// result returns the channels, and by channel mean = S/n and std = sqrt(Q/n - mean^2) of the pixels / 255. A constant
// channel gets the deviation 1/255, one grey level, because views are divided by it.
func (s *statistics) result() (channels int, mean, std []float64) {
	channels = 1
	if s.Coloured {
		channels = 3
	}
	for i := range channels {
		n := float64(s.Pixels)
		m := float64(s.Sum[i]) / n / 255
		q := float64(s.Squares[i]) / n / (255 * 255)
		variance := q - float64(m*m)
		mean = append(mean, m)
		std = append(std, math.Sqrt(max(variance, 1.0/(255*255))))
	}
	return channels, mean, std
}
