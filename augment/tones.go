package augment

import (
	"errors"
	"fmt"
	"image"

	"pupil/augment/tiff"
)

// Tones say how an image becomes opaque 8-bit pixels. The zero value leaves that to the defaults.
type Tones struct {
	// Background is the colour under transparent pixels: White, Black or Grey; "": the mean of the normalisation.
	Background string `json:"background,omitempty"`

	// Levels are the values that become black and white in images of more than 8 bits. With zeros these are 0 and 65535 for 16 bits, and each image's own
	// extremes for wider samples.
	Levels [2]float64 `json:"levels,omitzero"`
}

// The backgrounds.
const (
	White = "white"
	Black = "black"
	Grey  = "grey"
)

var backgrounds = map[string]background{White: {255, 255, 255}, Black: {}, Grey: midGrey}

// Validate returns one error that lists every fault, or nil.
func (t Tones) Validate() error {
	var faults []error
	if _, known := backgrounds[t.Background]; !known && t.Background != "" {
		faults = append(faults, fmt.Errorf("background is %.40q; it must be white, black or grey", t.Background))
	}
	if low, high := t.Levels[0], t.Levels[1]; t.Levels != [2]float64{} && !(low < high && isFloat32(low) && isFloat32(high)) {
		faults = append(faults, fmt.Errorf("levels is %v; it must be [black, white] with black < white", t.Levels))
	}
	return errors.Join(faults...)
}

// Decode decodes an image for the pipeline: over its Background, and with its Levels. The other arguments and the results are those of Decoding.Decode.
func (p *Pipeline) Decode(by Decoding, data []byte, channels, most int) (img *Image, shared bool, err error) {
	return by.decode(data, channels, toneMap{Tones: p.config.Tones, under: p.Background()}, most)
}

// toneMap is Tones as a decoder uses them.
type toneMap struct {
	Tones
	under background
	own   bool // each image of more than 8 bits gets the levels that show it best
}

// wantsRaster says whether a file is read by its stored values. Where Tones do not ask for that, a file that Go's decoders read keeps their pixels.
func (t toneMap) wantsRaster(f format, data []byte, c image.Config) bool {
	if bits := f.bits(data, c); bits > 16 || bits == 16 && (t.own || t.Levels != [2]float64{}) {
		return true
	}
	if f.name != "TIFF" || t.Background == "" {
		return false
	}
	l := tiff.LayoutOf(data)
	return l.GreyAlpha && l.Bits >= 8
}

// image gives a raster its tones.
func (t toneMap) image(r *raster) *Image {
	levels := t.Levels
	switch {
	case levels != [2]float64{} && r.White != 255:
	case t.own || r.White == 0:
		levels = r.ownLevels()
	default:
		levels = [2]float64{0, float64(r.White)}
	}
	return r.image(levels, t.under)
}
