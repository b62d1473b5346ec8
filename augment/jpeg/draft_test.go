package jpeg_test

import (
	"bytes"
	"image"
	stdjpeg "image/jpeg"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/augment/jpeg"
	"pupil/internal/base/random"
)

// enlarged is the sample photograph with so many pixels, and a sensor's noise.
func enlarged(tb testing.TB, width, height, quality int) []byte {
	photo, err := augment.Decode(read(tb, "photo.jpg"), 3)
	if err != nil {
		tb.Fatal(err)
	}
	m, noise := photo.Drawn(width, height).(*image.RGBA), random.New(random.PurposeAugment, 1)
	for i := 0; i < len(m.Pix); i += 4 {
		grain := noise.IntN(13) - 6
		for c := range 3 {
			m.Pix[i+c] = uint8(min(max(int(m.Pix[i+c])+grain, 0), 255))
		}
	}
	var file bytes.Buffer
	if err := stdjpeg.Encode(&file, m, &stdjpeg.Options{Quality: quality}); err != nil {
		tb.Fatal(err)
	}
	return file.Bytes()
}

func distance(a, b *augment.Image) (mean float64) {
	for i := range a.Pix {
		mean += math.Abs(float64(a.Pix[i])-float64(b.Pix[i])) / float64(len(a.Pix))
	}
	return mean
}

// A draft is near the means of the pixels. The small samples have colours as fine as their pixels, so only their brightness is compared.
func TestDraftIsNearTheMeans(t *testing.T) {
	check := func(name string, data []byte, channels int, most float64) {
		for _, factor := range []int{2, 4} {
			want, _ := jpeg.DecodeReduced(data, factor)
			got, ok := jpeg.DecodeDraft(data, factor)
			if !ok || got.Width != want.Width || got.Height != want.Height || got.Channels != want.Channels {
				t.Fatalf("%s at 1/%d: %v", name, factor, ok)
			}
			if d := distance((*augment.Image)(got).Convert(channels), (*augment.Image)(want).Convert(channels)); d > most {
				t.Errorf("%s at 1/%d is %.2f from the means", name, factor, d)
			}
		}
	}
	for _, name := range files {
		if !strings.Contains(name, "narrow") { // whose blocks are mostly padding
			check(name, read(t, name), 1, 10)
		}
	}
	for _, quality := range []int{30, 90, 100} {
		check("a photograph", enlarged(t, 1203, 901, quality), 3, 1.5)
	}
}

func TestDraftOfProgressiveFiles(t *testing.T) {
	for _, name := range []string{"progressive.jpg", "progressive-420.jpg", "progressive-restart.jpg"} {
		data := read(t, name)
		whole, _ := jpeg.DecodeScans(data)
		for _, factor := range []int{2, 4} {
			got, ok := jpeg.DecodeDraft(data, factor)
			if !ok || got.Width != (whole.Width+factor-1)/factor || got.Height != (whole.Height+factor-1)/factor {
				t.Fatalf("%s at 1/%d: %v", name, factor, ok)
			}
			if d := distanceFromMeans((*augment.Image)(got).Convert(1), (*augment.Image)(whole).Convert(1), factor); d > 4 {
				t.Errorf("%s at 1/%d is %.2f from the means", name, factor, d)
			}
			for end := range len(data) {
				if _, ok := jpeg.DecodeDraft(data[:end], factor); ok {
					t.Fatalf("%s is read although it ends after %d bytes", name, end)
				}
			}
		}
	}
	for _, name := range []string{"rgb-420-progressive.jpg", "cmyk-422-progressive.jpg", "ycck-444-progressive.jpg", "rgb.jpg"} {
		if _, ok := jpeg.DecodeDraft(read(t, name), 4); ok {
			t.Errorf("%s is read as if it were YCbCr", name)
		}
	}
}

// distanceFromMeans compares the pixels of a grey draft with the means of those squares that lie wholly in the image.
func distanceFromMeans(draft, whole *augment.Image, factor int) (mean float64) {
	across, down := whole.Width/factor, whole.Height/factor
	for i := range across * down {
		x, y, sum := i%across, i/across, 0.0
		for k := range factor * factor {
			sum += float64(whole.Pix[(y*factor+k/factor)*whole.Width+x*factor+k%factor])
		}
		mean += math.Abs(float64(draft.Pix[y*draft.Width+x])-sum/float64(factor*factor)) / float64(across*down)
	}
	return mean
}

// Passing over coefficients must notice all damage that reading them does, or a broken file would get an answer.
func TestDraftRefusesWhatDecodeDoes(t *testing.T) {
	draws := random.New(random.PurposeAugment, 2)
	for _, name := range files {
		whole := read(t, name)
		for range 100 {
			data := slices.Clone(whole)
			data[len(data)-1-draws.IntN(len(data)/3)] = byte(draws.IntN(256))
			if draws.IntN(4) == 0 {
				data = data[:len(data)-draws.IntN(len(data)/3)]
			}
			if c, err := stdjpeg.DecodeConfig(bytes.NewReader(data)); err == nil && c.Width*c.Height > 1<<20 {
				continue
			}
			_, want := jpeg.Decode(data)
			if _, got := jpeg.DecodeDraft(data, 2<<draws.IntN(2)); got != want {
				t.Fatalf("a damaged %s is read %v, and as a draft %v", name, want, got)
			}
		}
	}
}

func BenchmarkTwelveMegapixels(b *testing.B) {
	data := enlarged(b, 4032, 3024, 94)
	for name, decode := range map[string]func() (*jpeg.Image, bool){
		"whole":   func() (*jpeg.Image, bool) { return jpeg.Decode(data) },
		"quarter": func() (*jpeg.Image, bool) { return jpeg.DecodeDraft(data, 4) },
		"half":    func() (*jpeg.Image, bool) { return jpeg.DecodeDraft(data, 2) },
	} {
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(data)))
			for b.Loop() {
				decode()
			}
		})
	}
}
