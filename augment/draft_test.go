package augment_test

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"
	"math"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/tools/testsweep"
)

// weave is a square of two crossed waves around mid-grey, each of which swings by contrast.
type weave struct {
	side         int
	period, turn float64
	tint         [3]float64 // how far each channel follows the waves
}

const contrast = 50

func (w weave) image() image.Image {
	m := image.NewRGBA(image.Rect(0, 0, w.side, w.side))
	a, b := 2*math.Pi/w.period*math.Cos(w.turn), 2*math.Pi/w.period*math.Sin(w.turn)
	for i := range w.side * w.side {
		x, y := float64(i%w.side), float64(i/w.side)
		swing := contrast * (math.Sin(a*x+b*y) + math.Cos(a*y-b*x))
		for c, tint := range w.tint {
			m.Pix[4*i+c], m.Pix[4*i+3] = uint8(128.5+tint*swing), 255
		}
	}
	return m
}

// seenAs is the root mean square of the difference between two images' views, as a share of a weave's contrast.
func seenAs(t *testing.T, size int, a, b *augment.Image) float64 {
	p, err := augment.New(augment.Config{Size: size, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	one, other, sum := make([]float32, p.Len()), make([]float32, p.Len()), 0.0
	p.Apply(one, a, augment.Key{})
	p.Apply(other, b, augment.Key{})
	for i, v := range one {
		sum += math.Pow(255*float64(v-other[i]), 2)
	}
	return math.Sqrt(sum/float64(len(one))) / contrast
}

// Whatever its texture, size and format, a file gives a network nearly the same input when it is read whole, as a draft, and from its packed copy.
func TestAllReadingsShowTheSameTexture(t *testing.T) {
	const size, packed = 32, 48
	decode := func(data []byte) *augment.Image {
		m, err := augment.Decode(data, 3)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	for seed := range testsweep.Choose(60, 600) {
		draws := random.New(random.PurposeAugment, uint64(seed))
		w := weave{side: 4 * (20 + draws.IntN(120)), period: 2 * math.Pow(32, draws.Float64()), turn: math.Pow(draws.Float64(), 3), tint: [3]float64{1, 1, 1}}
		if seed%3 == 0 {
			w.tint = [3]float64{1, -0.4, -0.6}
		}
		check := func(reading string, whole, m *augment.Image, most float64) {
			if d := seenAs(t, size, whole, m); d > most {
				t.Errorf("%s of %+v differs by %.3f of the contrast", reading, w, d)
			}
		}
		var lossy, lossless bytes.Buffer
		m := w.image()
		if jpeg.Encode(&lossy, m, &jpeg.Options{Quality: 90}) != nil || (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&lossless, m) != nil {
			t.Fatal("the weave cannot be encoded")
		}
		whole := decode(lossy.Bytes())
		if draft := augment.Draft(lossy.Bytes(), 3, size); draft != nil {
			check("the draft", whole, draft, 0.06)
		} else if w.side >= 5*size {
			t.Errorf("%+v has no draft", w)
		}
		check("the packed JPEG", whole, decode(augment.Smaller(lossy.Bytes(), packed)), 0.15)
		check("the packed PNG", decode(lossless.Bytes()), decode(augment.Smaller(lossless.Bytes(), packed)), 0.15)
	}
}
