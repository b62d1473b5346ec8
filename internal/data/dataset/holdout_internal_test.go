package dataset

import (
	"context"
	"fmt"
	"image"
	"image/color"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
)

// drawn is an image of some soft spots, which depend on the seed alone and not on the size.
func drawn(seed uint64, width, height int) image.Image {
	r := random.New(random.PurposeTest, seed)
	var spots [8][4]float64
	for i := range spots {
		spots[i] = [4]float64{r.Float64(), r.Float64(), 0.02 + 0.1*r.Float64(), r.Float64() - 0.5}
	}
	m := image.NewGray(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			v := 0.5
			for _, s := range spots {
				dx, dy := (float64(x)+0.5)/float64(width)-s[0], (float64(y)+0.5)/float64(height)-s[1]
				v += s[3] * math.Exp(-(dx*dx+dy*dy)/(2*s[2]*s[2]))
			}
			m.SetGray(x, y, color.Gray{uint8(255 * min(max(v, 0), 1))})
		}
	}
	return m
}

func asJPEG(t *testing.T, m image.Image, quality int) []byte {
	t.Helper()
	return testfile.JPEG(t, m, quality)
}

func surveyed(t *testing.T, files map[string][]byte) (*Source, *Survey) {
	t.Helper()
	s := &Source{}
	for _, file := range slices.Sorted(maps.Keys(files)) {
		class, name, _ := strings.Cut(file, "/")
		if !slices.Contains(s.Classes, class) {
			s.Classes = append(s.Classes, class)
		}
		read := func(context.Context) ([]byte, error) { return files[file], nil }
		s.Images = append(s.Images, Image{Name: name, Label: len(s.Classes) - 1, Origin: file, read: read})
	}
	v, err := s.Survey(context.Background(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return s, v
}

// TestCopiesStayTogether: an image that is there in another size, format and quality is held out with its copies or not at all.
func TestCopiesStayTogether(t *testing.T) {
	files := map[string][]byte{}
	for i := range 40 {
		files[fmt.Sprintf("a/%02d.png", i)] = testfile.PNG(t, drawn(uint64(i), 96, 64))
		if i%4 == 0 {
			files[fmt.Sprintf("a/%02d-small.jpg", i)] = asJPEG(t, drawn(uint64(i), 48, 32), 70)
			files[fmt.Sprintf("a/%02d-large.jpg", i)] = asJPEG(t, drawn(uint64(i), 384, 256), 60)
		}
		files[fmt.Sprintf("b/%02d.png", i)] = testfile.PNG(t, drawn(uint64(100+i), 64, 64))
	}
	s, v := surveyed(t, files)
	if v.Copies != 20 || len(v.Scenes) != 0 || len(v.Twins) != 0 {
		t.Errorf("%d copies, scenes %q, %d twins; want 20 copies alone", v.Copies, v.Scenes, len(v.Twins))
	}
	train, held := s.HoldOut(v, 0.3)
	images := func(s *Source) (names []string) {
		for _, m := range s.Images {
			name, _, _ := strings.Cut(filepath.Base(m.Origin), "-")
			names = append(names, s.Classes[m.Label]+strings.TrimSuffix(name, ".png"))
		}
		return names
	}
	of := images(held)
	for _, name := range images(train) {
		if slices.Contains(of, name) {
			t.Errorf("%s is in both parts", name)
		}
	}
	if len(of) < 30 || len(of) > 34 { // 18 of a and 12 of b, and at most a quarter more of a
		t.Errorf("%d images are held out of %d", len(of), len(s.Images))
	}
}

// TestScenes: where nearly all images of a class look the same, they are held out one by one, and the class is named.
func TestScenes(t *testing.T) {
	files := map[string][]byte{}
	for i := range 20 {
		files[fmt.Sprintf("cup/%02d.jpg", i)] = asJPEG(t, drawn(7, 100, 100), 50+i)
		files[fmt.Sprintf("plain/%02d.png", i)] = testfile.PNG(t, image.NewGray(image.Rect(0, 0, 30+i, 30)))
	}
	s, v := surveyed(t, files)
	if !slices.Equal(v.Scenes, []string{"cup"}) || v.Copies != 0 {
		t.Errorf("scenes %q and %d copies, want cup alone", v.Scenes, v.Copies)
	}
	if _, held := s.HoldOut(v, 0.2); len(held.Images) != 8 {
		t.Errorf("%d images are held out, want 4 of each class", len(held.Images))
	}
}

func TestSeriesWithoutItsLikeStays(t *testing.T) {
	const day, night = 120, 40
	for name, c := range map[string]struct {
		series []uint8 // their brightness
		held   []int
	}{
		"day and night":       {[]uint8{night, day}, nil},
		"two cameras":         {[]uint8{day, day}, nil},
		"one night, two days": {[]uint8{night, day, day}, []int{2}},
		"two nights":          {[]uint8{night, night, day, day}, []int{1}},
	} {
		v := &Survey{groups: [][][]int{make([][]int, len(c.series))}}
		for i := range 10 * len(c.series) {
			v.sums, v.brightness = append(v.sums, [32]byte{byte(i)}), append(v.brightness, c.series[i/10])
			v.groups[0][i/10] = append(v.groups[0][i/10], i)
		}
		var held []int
		for s := range c.series {
			if v.held(0.2, 2)[v.sums[10*s]] {
				held = append(held, s)
			}
		}
		if !slices.Equal(held, c.held) {
			t.Errorf("%s: series %v are held out, want %v", name, held, c.held)
		}
	}
}
