package appearance_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/appearance"
	"pupil/internal/data/dataset"
	"pupil/storage/mem"
)

// scene gives the colour of a pixel in image i of a class. inside says whether it belongs to the class's figure.
type scene func(class, i int, inside bool) color.Color

// The figures, around (0, 0).
var (
	disc = func(x, y int) bool { return x*x+y*y < 50 }
	ring = func(x, y int) bool { return disc(x, y) && x*x+y*y > 20 }
)

// sampleOf packs 12 images of each figure, at random places.
func sampleOf(t *testing.T, deep bool, paint scene, figures ...func(x, y int) bool) appearance.Sample {
	t.Helper()
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	bucket, draw := mem.New(), random.New(random.PurposeTest)
	w, err := dataset.NewWriter(bucket, dataset.WriterOptions{Classes: []string{"p", "q", "r"}[:len(figures)]})
	check(err)
	for class, figure := range figures {
		for i := range 12 {
			var m interface {
				image.Image
				Set(x, y int, c color.Color)
			} = image.NewNRGBA(image.Rect(0, 0, 40, 40))
			if deep {
				m = image.NewGray16(m.Bounds())
			}
			left, top := 10+draw.IntN(20), 15+draw.IntN(15)
			for k := range 40 * 40 {
				m.Set(k%40, k/40, paint(class, i, figure(k%40-left, k/40-top)))
			}
			var file bytes.Buffer
			check(png.Encode(&file, m))
			check(w.Add(t.Context(), fmt.Sprint(i, ".png"), class, file.Bytes()))
		}
	}
	check(w.Close(t.Context()))
	data, err := dataset.Open(t.Context(), bucket)
	check(err)
	s, err := appearance.Of(t.Context(), data)
	check(err)
	return s
}

// inks paints figures with each of some colours in turn.
func inks(paper color.Color, colours ...color.Color) scene {
	return func(_, i int, inside bool) color.Color {
		if inside {
			return colours[i%len(colours)]
		}
		return paper
	}
}

func TestTones(t *testing.T) {
	for name, c := range map[string]struct {
		deep  bool
		paint scene
		want  augment.Tones
		faint augment.Span
	}{
		"opaque":         {paint: inks(color.White, color.Black)},
		"black drawings": {paint: inks(color.Transparent, color.Black), want: augment.Tones{Background: augment.White}},
		"white drawings": {paint: inks(color.Transparent, color.White), want: augment.Tones{Background: augment.Black}},
		"both":           {paint: inks(color.Transparent, color.Black, color.Black, color.White), want: augment.Tones{Background: augment.Grey}},
		"all 16 bits":    {deep: true, paint: inks(color.White, color.Black)},
		"12 bits":        {deep: true, paint: inks(color.Gray16{90}, color.Gray16{4095}, color.Gray16{500}), want: augment.Tones{Levels: [2]float64{0, 4100}}},
		"thermal":        {deep: true, paint: inks(color.Gray16{29300}, color.Gray16{31000}), want: augment.Tones{Levels: [2]float64{29300, 31000}}},
		"dim":            {paint: inks(color.Gray{2}, color.Gray{9}), faint: augment.Span{Low: 2, High: 9, White: 255}},
	} {
		s := sampleOf(t, c.deep, c.paint, disc, ring)
		f, err := s.Survey(t.Context())
		if err != nil || f.Tones != c.want || f.Faint != c.faint {
			t.Errorf("%s: %+v, %v", name, f, err)
		}
		view, _ := augment.New(augment.Config{Size: 32, Channels: 1, Tones: f.Tones})
		if alike, err := s.Alike(t.Context(), view); alike || err != nil {
			t.Errorf("%s: all alike, %v", name, err)
		}
	}
}

func TestAlike(t *testing.T) {
	view, _ := augment.New(augment.Config{Size: 32, Channels: 1, Background: augment.Black})
	if alike, err := sampleOf(t, false, inks(color.Transparent, color.Black), disc, ring).Alike(t.Context(), view); !alike || err != nil {
		t.Errorf("black on black: alike is %v, %v", alike, err)
	}
}

func TestSided(t *testing.T) {
	for names, want := range map[string]bool{
		"a b 7": true, "é ü": true, "arrow-left arrow-right cat": true, "main-gauche main-droite": true, "Left RIGHT": true, "0_turnLeft 1_turnRight": true,
		"Links Rechts": true, "hand_L hand_R": true, "Левый Правый": true, "左手 右手": true, "izquierdo derecho": true, "CW CCW": true,
		"0 90 180 270": true, "upright rot90 rot180 rot270": true, "0_0deg 1_90deg 3_270deg": true, "-30° 0° 30°": true, "turn-90 turn-270": true, "45 135": true,
		"rot0 rot1 rot2 rot3": true, "Rotated_plus90 Rotated_minus90": true, "3_oclock 9_oclock": true, "original mirrored": true, "90_clockwise 90_anti-clockwise": true,
		"carrot1 carrot2 rotten3": false, "rot0 rot180": false, "mirror window": false,
		"22.5 337.5": true, "NE NW": true, "0 180": false, "0 90": false, "89 90 270": false, "90 270 500": false, "cat90 dog270": false,
		"left cat": false, "right wrong": false, "cat dog": false, "x": false, "lamp ramp": false, "10 20": false,
	} {
		if got := appearance.Sided(strings.Fields(names)); got != want {
			t.Errorf("%s: %v", names, got)
		}
	}
}
