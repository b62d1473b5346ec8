//go:build slow

package gallery_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/tools/testbucket"
	"pupil/storage"
	"pupil/storage/mem"
)

func calibrate(t testing.TB, g *gallery.Gallery) gallery.Threshold {
	t.Helper()
	if err := g.CalibrateBy(0.01, others(), []string{"p5"}); err != nil {
		t.Fatal(err)
	}
	return *g.Threshold
}

// Whatever comes to a large gallery and leaves it, the threshold is that of a gallery that had what is left from the beginning.
func TestCalibrationIsKept(t *testing.T) {
	g := gallery.New("digest", 16)
	crowd(t, g, 0, 6000)
	calibrate(t, g)
	g = again(t, g)
	crowd(t, g, 6000, 6100)
	grown := calibrate(t, g)
	whole := gallery.New("digest", 16)
	crowd(t, whole, 0, 6100)
	if want := calibrate(t, whole); grown != want {
		t.Errorf("after more entries the threshold is %+v, and anew %+v", grown, want)
	}

	g = again(t, g)
	gone := func(identity, image string) bool { return strings.HasSuffix(identity, "7") || image == "12/1.jpg" }
	if n := g.Remove(gone); n != 1221 {
		t.Errorf("%d entries are gone", n)
	}
	for _, pair := range [][2]string{{"p8", "p9"}, {"p10", "new"}, {"p5", "p15"}} {
		if n, err := g.Rename(pair[0], pair[1]); n != 2 || err != nil {
			t.Errorf("%v: %d, %v", pair, n, err)
		}
	}
	g.Recalibrate()
	left := *g.Threshold
	anew := gallery.New("digest", 16)
	for i, name := range g.Identities {
		var p, image int
		if _, err := fmt.Sscanf(g.Images[i], "%d/%d.jpg", &p, &image); err != nil {
			t.Fatal(err)
		}
		if _, err := anew.Add(name, g.Images[i], around(p, image, 0.1)); err != nil {
			t.Fatal(err)
		}
	}
	if want := calibrate(t, anew); left != want || left.Strangers != 50 || left.Unknown != 4096 {
		t.Errorf("after changes the threshold is %+v, and anew %+v", left, want)
	}
	if a, err := again(t, g).Identify(around(8, 5, 0.1), 3); err != nil || a.Candidates[0].Identity != "p9" || len(a.Candidates) != 3 {
		t.Errorf("%+v, %v", a, err)
	}
}

func TestLargeIsStored(t *testing.T) {
	folder := testbucket.Folder(t, t.TempDir())
	for _, b := range []storage.Bucket{folder, mem.New()} {
		for n := range 3 {
			if err := gallery.Update(t.Context(), b, "g", "digest", 16, "me", func(g *gallery.Gallery) error {
				crowd(t, g, 6000*n, 6000*(n+1))
				g.Calibrate(0.01)
				return nil
			}); err != nil {
				t.Fatal(err)
			}
		}
		g, err := gallery.Load(t.Context(), b, "g", "digest")
		if err != nil || g.Len() != 36000 || len(g.People()) != 18000 {
			t.Fatal(g, err)
		}
		for _, p := range []int{0, 7000, 17999} {
			if a, err := g.Identify(around(p, 0, 0.1), 1); err != nil || a.Identity != fmt.Sprint("p", p) || a.Candidates[0].Image != fmt.Sprintf("%d/0.jpg", p) {
				t.Errorf("%d: %+v, %v", p, a, err)
			}
		}
	}
}

func TestLargeIsDamaged(t *testing.T) {
	g := gallery.New("digest", 16)
	crowd(t, g, 0, 5000)
	data, err := g.Encode()
	if err != nil {
		t.Fatal(err)
	}
	for i := 8; i < len(data); i += 9973 {
		data[i] ^= 1
		if _, err := gallery.Decode(data); !errors.Is(err, gallery.ErrGallery) {
			t.Fatalf("byte %d of %d is another: %v", i, len(data), err)
		}
		data[i] ^= 1
		if _, err := gallery.Decode(data[:i]); !errors.Is(err, gallery.ErrGallery) {
			t.Fatalf("cut to %d bytes: %v", i, err)
		}
	}
}

// A large gallery finds what a comparison with all entries finds, and has what is in it only once.
func TestLargeFindsTheNearest(t *testing.T) {
	const width, people, asked = 256, 5000, 200
	g := gallery.New("digest", width)
	image := func(person, image int) []float32 {
		v := make([]float32, 0, width)
		for i := range width / 16 {
			v = append(v, around(person+i*1_000_000, image, 1)...)
		}
		return v
	}
	for p := range people {
		for i := range 2 {
			if _, err := g.Add(fmt.Sprint(p), fmt.Sprint(i), image(p, i)); err != nil {
				t.Fatal(err)
			}
		}
	}
	all := slices.Clone(g.Values)
	g.Calibrate(0.01)
	g = again(t, g)
	found := 0
	for n := range asked {
		probe := model.Unit(image(n*people/asked, 9), width)
		best := math.Inf(-1)
		for i := 0; i < len(all); i += width {
			sum := 0.0
			for j, x := range probe {
				sum += float64(x) * float64(all[i+j])
			}
			best = max(best, sum)
		}
		a, err := g.Identify(probe, 1)
		if err != nil {
			t.Fatal(err)
		}
		if math.Abs(a.Candidates[0].Cosine-best) < 1e-4 {
			found++
		}
	}
	if found < asked*99/100 {
		t.Errorf("of %d images the nearest entry is found for %d", asked, found)
	}
	if added, err := g.Add("7", "again", image(7, 1)); added || err != nil {
		t.Errorf("an image that is there is added: %v, %v", added, err)
	}
	if added, err := g.Add("new", "1", image(people, 1)); !added || err != nil {
		t.Error(added, err)
	}
	if a, err := g.Identify(image(people, 2), 1); err != nil || a.Candidates[0].Identity != "new" {
		t.Errorf("before it is written, a new one is %+v, %v", a, err)
	}
}
