package augment_test

import (
	"bytes"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"math"
	"testing"

	"pupil/augment"
)

// TestSmaller: a network sees next to the same of an image that was made smaller.
func TestSmaller(t *testing.T) {
	const width, height, side = 1200, 800, 200
	colour, grey := image.NewNRGBA(image.Rect(0, 0, width, height)), image.NewGray(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			v := 128 + 100*math.Sin(float64(x)/40)*math.Cos(float64(y)/55)
			colour.SetNRGBA(x, y, color.NRGBA{uint8(v), uint8(255 * x / width), uint8(255 * y / height), 255})
			grey.SetGray(x, y, color.Gray{uint8(v)})
		}
	}
	glass := *colour
	glass.Pix = bytes.Clone(colour.Pix)
	glass.Pix[3] = 0
	encode := func(m image.Image, asJPEG bool) []byte {
		var b bytes.Buffer
		err := png.Encode(&b, m)
		if asJPEG {
			b.Reset()
			err = jpeg.Encode(&b, m, &jpeg.Options{Quality: 95})
		}
		if err != nil {
			t.Fatal(err)
		}
		return b.Bytes()
	}
	for name, data := range map[string][]byte{"colour.jpg": encode(colour, true), "grey.jpg": encode(grey, true), "colour.png": encode(colour, false)} {
		small := augment.Smaller(data, side)
		format, w, h, err := augment.Describe(small)
		if err != nil || format != "JPEG" || w != side*width/height || h != side {
			t.Errorf("%s is a %s of %d x %d, %v", name, format, w, h, err)
		}
		c, err := jpeg.DecodeConfig(bytes.NewReader(small))
		if err != nil || (c.ColorModel == color.GrayModel) != (name == "grey.jpg") {
			t.Errorf("%s has the colours %v, %v", name, c.ColorModel, err)
		}
		if d := difference(t, data, small); d > 0.006 {
			t.Errorf("%s: a network sees a difference of %.4f on the mean", name, d)
		}
		if again := augment.Smaller(small, side); !bytes.Equal(again, small) {
			t.Errorf("%s changes again", name)
		}
	}
	broken := encode(colour, true)
	for name, data := range map[string][]byte{
		"not much larger": encode(colour.SubImage(image.Rect(0, 0, 400, 299)), true), "glass": encode(&glass, false), "no picture": []byte("?"), "broken": broken[:len(broken)/2],
	} {
		if !bytes.Equal(augment.Smaller(data, side), data) {
			t.Errorf("%s has changed", name)
		}
	}
}

// difference is that of the views of two images, of values from 0 to 1.
func difference(t *testing.T, a, b []byte) float64 {
	t.Helper()
	p, err := augment.New(augment.Config{Size: 96, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	views := [2][]float32{make([]float32, p.Len()), make([]float32, p.Len())}
	for i, data := range [][]byte{a, b} {
		m, err := augment.Decode(data, 3)
		if err != nil {
			t.Fatal(err)
		}
		p.Apply(views[i], m, augment.Key{})
	}
	sum := 0.0
	for i, v := range views[0] {
		sum += math.Abs(float64(v - views[1][i]))
	}
	return sum / float64(p.Len())
}
