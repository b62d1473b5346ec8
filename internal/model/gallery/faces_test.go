package gallery_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/schema"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/storage/safetensors"
)

// population draws a face network's features. All faces share a part, those of a person another, and the rest differs with each photograph.
type population struct{ common, personal float64 }

const faceWidth = 96

func (p population) photograph(person, n int) []float32 {
	part := func(key int) *random.Stream { return random.New(random.PurposeTest, uint64(key)) }
	all, own, shot := part(0), part(1+person<<20), part(2+n+person<<20)
	row := make([]float32, faceWidth)
	for i := range row {
		row[i] = float32(math.Sqrt(p.common)*all.Uniform(-1, 1) + math.Sqrt(p.personal)*own.Uniform(-1, 1) + math.Sqrt(1-p.common-p.personal)*shot.Uniform(-1, 1))
	}
	return row
}

func (p population) gallery(t *testing.T, people, each int) *gallery.Gallery {
	g := gallery.New("model", faceWidth)
	g.Faces = &gallery.Faces{Landmarks: [5][2]float64{{1, 2}, {3, 4}}, Finder: fmt.Sprintf("%x", sha256.Sum256([]byte("a network"))), FinderFile: "a network"}
	for i := range people * each {
		if _, err := g.Add(fmt.Sprint(i/each), fmt.Sprintf("%d/%d", i/each, i%each), p.photograph(i/each, i%each)); err != nil {
			t.Fatal(err)
		}
	}
	g.Calibrate(0.01)
	return g
}

// Some networks give strangers cosines around 0, and others around 0.8.
var populations = []population{{0, 0.65}, {0.82, 0.125}}

// A network that hardly tells people apart names few of them, rather than many strangers.
func TestThresholdForAWeakNetwork(t *testing.T) {
	weak := population{0.9, 0.02}
	g, passed := weak.gallery(t, 9, 3), 0
	for i := range 400 {
		if a, _ := g.Identify(weak.photograph(1000+i, 0), 1); a.Known {
			passed++
		}
	}
	if passed > 4 {
		t.Errorf("%d of 400 strangers pass %+v", passed, g.Threshold)
	}
}

// Photographs in the wrong folder are found, and hardly move the threshold.
func TestSuspects(t *testing.T) {
	for _, p := range populations {
		g := p.gallery(t, 9, 3)
		if found := g.Suspects(0); found != nil {
			t.Errorf("%v: %v", p, found)
		}
		before := g.Threshold.Cosine
		for name, person := range map[string]int{"0": 1, "2": 77} {
			if _, err := g.Add(name, "wrong", p.photograph(person, 5)); err != nil {
				t.Fatal(err)
			}
		}
		g.Calibrate(0.01)
		got := map[string]string{}
		for _, s := range g.Suspects(0) {
			got[s.Identity+"/"+s.Image] = s.Resembles
		}
		if want := map[string]string{"0/wrong": "1", "2/wrong": ""}; !reflect.DeepEqual(got, want) || math.Abs(g.Threshold.Cosine-before) > (1-before)/5 {
			t.Errorf("%v: %v; the threshold went from %v to %v", p, got, before, g.Threshold.Cosine)
		}
	}
}

func TestFileOfFaces(t *testing.T) {
	for _, people := range []int{3, 2500} { // small and large
		g := populations[0].gallery(t, people, 4)
		data, err := g.Encode()
		if err != nil {
			t.Fatal(err)
		}
		if read, err := gallery.Decode(data); err != nil || !reflect.DeepEqual(read.Faces, g.Faces) || *read.Threshold != *g.Threshold {
			t.Fatalf("%d people: %v", people, err)
		}
		f, err := safetensors.Decode(data)
		if err != nil {
			t.Fatal(err)
		}
		if err := schema.Decode([]byte(f.Metadata["large"]), 2, &struct{}{}); err == nil || !strings.Contains(err.Error(), "newer build") {
			t.Errorf("%d people: a build that reads version 2 says %v", people, err)
		}
		for from, to := range map[string][2]string{"a network": {"a netw0rk", "damaged"}, "[[1,2]": {"[[2,2]", "damaged"}, `version\":3`: {`version\":4`, "newer build"}} {
			if _, err := gallery.Decode(bytes.Replace(data, []byte(from), []byte(to[0]), 1)); err == nil || !strings.Contains(err.Error(), to[1]) {
				t.Errorf("%d people, with %s: %v", people, to[0], err)
			}
		}
	}
}

// However many of the strangers are enrolled people, the threshold is that of the true ones.
func TestFamiliarStrangers(t *testing.T) {
	for _, p := range populations {
		var clean float64
		for _, family := range []int{0, 5, 200} {
			g, strangers, want := p.gallery(t, 3, 3), model.Features{Width: faceWidth}, map[int]string{}
			for i := range family { // the first ones are enrolled photographs
				strangers.Add(model.Result{Pooled: p.photograph(i%3, i)})
				want[i] = fmt.Sprint(i % 3)
			}
			for i := range 120 {
				strangers.Add(model.Result{Pooled: p.photograph(1000+i, 0)})
			}
			if err := g.Choose(0.01, gallery.Others{Features: strangers, Names: []string{"camera"}, Unseen: true}); err != nil {
				t.Fatal(err)
			}
			if clean = cmp.Or(clean, g.Threshold.Cosine); !maps.Equal(g.Familiar(), want) || g.Threshold.Cosine != clean || g.Threshold.Measured != 120 {
				t.Errorf("%v: %d of %d are found; %+v", p, len(g.Familiar()), family, g.Threshold)
			}
		}
	}
}
