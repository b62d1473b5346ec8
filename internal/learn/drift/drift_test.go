package drift_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/drift"
	"pupil/storage/safetensors"
)

const width = 96

var allClasses = []int{0, 1, 2, 3, 4, 5}

// draw returns the features of n images of some classes. Each class has a direction, and so has each site but 0.
func draw(seed uint64, n, site int, classes ...int) (rows [][]float32) {
	noise := random.New(random.PurposeTest, 0, seed)
	for i := range n {
		class, place := random.New(random.PurposeTest, 1, uint64(classes[i%len(classes)])), random.New(random.PurposeTest, 2, uint64(site))
		row := make([]float32, width)
		for j := range row {
			row[j] = float32(3 + 2*class.Normal() + 0.6*float64(min(site, 1))*place.Normal() + noise.Normal())
		}
		rows = append(rows, row)
	}
	return rows
}

func fit(sites ...int) *drift.Reference {
	var all []vector.Rows
	for _, site := range sites {
		all = append(all, vector.List(draw(uint64(site), 240, site, allClasses...)))
	}
	return drift.Fit(all...)
}

func shift(s *drift.Set, parts ...[][]float32) float64 {
	for _, row := range slices.Concat(parts...) {
		s.Add(row)
	}
	return s.Shift()
}

func Example() {
	reference := drift.Fit(vector.List(draw(0, 240, 0, 0, 1, 2)))
	for site := range 2 {
		set := reference.NewSet()
		for _, features := range draw(10, 60, site, 0, 1, 2) {
			set.Add(features)
		}
		fmt.Println(set.Shift() > 1)
	}
	// Output:
	// false
	// true
}

func TestOnlyAnotherSiteShifts(t *testing.T) {
	r := fit(0)
	for _, n := range []int{drift.LeastImages, 100, 1000} {
		for seed, classes := range [][]int{allClasses, {0}, {3}, {1, 2}, {0, 0, 0, 4, 5}} {
			if got := shift(r.NewSet(), draw(uint64(10+seed), n, 0, classes...)); got > 1 {
				t.Errorf("%d images of the classes %v from home have the shift %.2f", n, classes, got)
			}
		}
		if got := shift(r.NewSet(), draw(20, n, 1, allClasses...)); got <= 1 {
			t.Errorf("%d images from another site have the shift %.2f", n, got)
		}
	}
	if got := shift(r.NewSet(), draw(20, drift.LeastImages-1, 1, allClasses...)); got != 0 {
		t.Errorf("too few images have the shift %.2f", got)
	}
}

func TestLearnedSitesAreFamiliar(t *testing.T) {
	r := fit(0, 1)
	home, site := draw(10, 100, 0, allClasses...), draw(11, 100, 1, allClasses...)
	if got := []float64{shift(r.NewSet(), home), shift(r.NewSet(), site), shift(r.NewSet(), home, site)}; slices.Max(got) > 1 {
		t.Errorf("home, the site and both have the shifts %.2f", got)
	}
	if got := shift(r.NewSet(), draw(12, 100, 2, allClasses...)); got <= 1 {
		t.Errorf("a third site has the shift %.2f", got)
	}
}

func TestSomeImagesDoNotCount(t *testing.T) {
	s, blank := fit(0).NewSet(), make([]float32, width)
	broken := [][]float32{nil, make([]float32, width+1), slices.Repeat([]float32{float32(math.NaN())}, width)}
	if got := shift(s, draw(10, 50, 0, allClasses...), slices.Repeat([][]float32{blank}, 100), broken); got > 1 || s.Count() != 51 {
		t.Errorf("%d images count, with the shift %.2f", s.Count(), got)
	}
}

func TestRecentSetForgets(t *testing.T) {
	r, last := fit(0), draw(10, drift.Window, 1, allClasses...)
	if got, want := shift(r.NewRecentSet(), draw(11, 300, 0, allClasses...), last), shift(r.NewSet(), last); math.Abs(got-want) > 1e-6 {
		t.Errorf("the shift is %v, but that of the last images is %v", got, want)
	}
}

func TestFitNeedsDifferentImages(t *testing.T) {
	few, same := draw(0, drift.LeastTraining-1, 0, 0), slices.Repeat(draw(0, 1, 0, 0), 50)
	if drift.Fit() != nil || drift.Fit(vector.Rows{}, vector.List(few)) != nil || drift.Fit(vector.List(same)) != nil {
		t.Error("there is a reference")
	}
}

func FuzzGet(f *testing.F) {
	r, images := drift.Fit(vector.List(draw(0, drift.LeastTraining, 0, 0, 1))), draw(10, drift.LeastImages, 1, 0, 1)
	file := &safetensors.File{Tensors: r.Tensors()}
	if again, err := drift.Get(file, width); err != nil || shift(again.NewSet(), images) != shift(r.NewSet(), images) {
		f.Fatalf("the stored reference differs: %v", err)
	}
	if _, err := drift.Get(file, width+1); err == nil {
		f.Fatal("it fits another width")
	}
	data, err := file.Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Fuzz(func(_ *testing.T, data []byte) {
		if file, err := safetensors.Decode(data); err == nil {
			if r, err := drift.Get(file, width); err == nil {
				shift(r.NewSet(), images)
			}
		}
	})
}

func TestAToleratedChangeIsNoOtherSite(t *testing.T) {
	r := fit(0).Tolerating(vector.List(draw(20, 32, 0, allClasses...)), vector.List(draw(20, 32, 1, allClasses...)))
	if same, other := shift(r.NewSet(), draw(21, 100, 1, allClasses...)), shift(r.NewSet(), draw(21, 100, 2, allClasses...)); same > 1 || other < 1 {
		t.Errorf("the shift is %.2f for that change, and %.2f for another", same, other)
	}
}
