package augment_test

import (
	"image"
	"image/color"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/base/system"
	"pupil/internal/tools/testfile"
)

// smooth is an image with some structure, so that encoders have something to do.
func smooth(width, height int, grey bool) image.Image {
	s := random.New(random.PurposeTest, 77)
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			noise := s.IntN(16)
			c := color.RGBA{uint8(200*x/width + noise), uint8(200*y/height + noise), uint8(100 + (x*y)%64 + noise), 255}
			m.SetRGBA(x, y, c)
		}
	}
	if !grey {
		return m
	}
	g := image.NewGray(m.Rect)
	for y := range height {
		for x := range width {
			g.Set(x, y, m.At(x, y))
		}
	}
	return g
}

func encodeJPEG(tb testing.TB, m image.Image) []byte {
	tb.Helper()
	return testfile.JPEG(tb, m, 90)
}

// weak and strong are views as a job has them.
func weak(size, channels int) augment.Config {
	c := augment.Config{Size: size, Channels: channels, Flip: 0.5, Mean: []float64{0.5}, Std: []float64{0.25}}
	if channels == 3 {
		c.Mean, c.Std = []float64{0.485, 0.456, 0.406}, []float64{0.229, 0.224, 0.225}
	}
	c.Crop = augment.Crop{Scale: [2]float64{0.8, 1}, Ratio: [2]float64{0.9, 1.1}}
	return c
}

func strong(size, channels int) augment.Config {
	c := weak(size, channels)
	c.Crop = augment.Crop{Scale: [2]float64{0.3, 1}, Ratio: [2]float64{3.0 / 4, 4.0 / 3}}
	c.Rotate, c.Brightness = 15, 0.4
	c.Occlude = augment.Occlude{Probability: 0.5, Scale: [2]float64{0.02, 0.33}, Ratio: [2]float64{0.3, 3.3}}
	return c
}

func pipeline(tb testing.TB, c augment.Config) *augment.Pipeline {
	tb.Helper()
	p, err := augment.New(c)
	if err != nil {
		tb.Fatal(err)
	}
	return p
}

func decode(tb testing.TB, data []byte, channels int) *augment.Image {
	tb.Helper()
	img, err := augment.Decode(data, channels)
	if err != nil {
		tb.Fatal(err)
	}
	return img
}

// Decoding and both views of testdata/photo.jpg, as testdata/bench_torchvision.py has torchvision make them. cpu-ns/op
// is processor time, with that of the garbage collector.
func BenchmarkTwoViews(b *testing.B) {
	data := testfile.Read(b, "testdata/photo.jpg")
	student := strong(224, 3)
	student.Crop.Scale = [2]float64{0.2, 1}
	v, err := augment.NewViews(pipeline(b, weak(224, 3)), pipeline(b, student), augment.PolicyIndependent)
	if err != nil {
		b.Fatal(err)
	}
	x, y := make([]float32, v.Teacher().Len()), make([]float32, v.Student().Len())
	b.SetBytes(int64(len(data)))
	b.ReportAllocs()
	before := 1e9 * system.ProcessorSeconds()
	for i := uint64(0); b.Loop(); i++ {
		img, err := augment.DecodeOver(data, 3, v.Background())
		if err != nil {
			b.Fatal(err)
		}
		v.Apply(x, y, img, augment.Key{Seed: 1, Sample: i})
	}
	b.ReportMetric((1e9*system.ProcessorSeconds()-before)/float64(b.N), "cpu-ns/op")
}
