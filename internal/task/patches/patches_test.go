package patches_test

import (
	"image"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/task/patches"
)

const grid, width, kinds = 16, 6, 3 // the last kind is background

// picture has an object of the first kind for each rectangle, of which the first few are labelled.
func picture(seed, labelled int, objects ...image.Rectangle) (m patches.Image) {
	r := random.New(random.PurposeTest, uint64(seed))
	for i := range grid * grid {
		object := slices.IndexFunc(objects, image.Pt(i%grid, i/grid).In)
		features, shares := make([]float32, width), []float32{0, 0, 1}
		for j := range features {
			features[j] = float32(10 + r.Normal())
		}
		if object >= labelled {
			features[0] += 9
		} else if object >= 0 {
			features[0], shares = features[0]+8, []float32{1, 0, 0}
		}
		m.Features, m.Shares = append(m.Features, features...), append(m.Shares, shares...)
	}
	return m
}

func labelled(n int) (images []patches.Image) {
	for i := range n {
		images = append(images, picture(i, 2, image.Rect(i, 1, i+3, 4), image.Rect(9, 8, 12, 11)))
	}
	return images
}

func TestValidate(t *testing.T) {
	p := patches.Problem{Width: width, Kinds: kinds}
	for _, m := range labelled(4) {
		p.Add(m.Features, m.Shares, 60)
	}
	if ious, err := p.Validate(t.Context()); err != nil || ious[0] < 0.9 || ious[1] != -1 || ious[2] < 0.98 {
		t.Errorf("%v, %v; want nearly 1, and -1 for the kind that no image has", ious, err)
	}
	if _, err := new(patches.Problem{Width: width, Kinds: kinds}).Fit(t.Context()); err == nil {
		t.Error("a head was fitted to nothing")
	}
}

// TestFinder: an object without a label is found. A speck is not, nor is what sticks out of a labelled one.
func TestFinder(t *testing.T) {
	f, err := patches.NewFinder(t.Context(), labelled(5), grid, width, 2)
	if err != nil {
		t.Fatal(err)
	}
	found := f.Missed(picture(9, 1, image.Rect(1, 1, 4, 4), image.Rect(4, 1, 7, 4), image.Rect(14, 1, 15, 2), image.Rect(8, 12, 11, 15)))
	if want := (target.Rect{8, 12, 11, 15}).Scaled(1.0/grid, 1.0/grid); len(found[0]) != 1 || found[0][0].Box != want || found[1] != nil {
		t.Errorf("%v, want only %v", found, want)
	}
}

// TestComponents: patches that vary along two directions give back their two causes, the stronger one first, and then zeros.
func TestComponents(t *testing.T) {
	const n = 8 // more than the width
	causes := [][2]float32{{1, 1}, {1, -1}, {-1, 1}, {-1, -1}}
	var sample []float32
	for _, c := range causes {
		sample = append(sample, 7+5*c[0]+c[1], 5*c[0]-c[1], 3, -2*c[0], 0, 9)
	}
	got := make([]float32, len(causes)*n)
	patches.Components(sample, width, n).Apply(got, sample, new(kernel.Workspace))
	for i, v := range got {
		want := 0.0
		if k := i % n; k < 2 {
			want = float64(causes[i/n][k]) * math.Copysign(1, float64(got[k]))
		}
		if !(math.Abs(float64(v)-want) < 1e-4) {
			t.Fatalf("component %d of patch %d is %v, want %v", i%n, i/n, v, want)
		}
	}
	for _, constant := range [][]float32{nil, sample[:width]} {
		if h := patches.Components(constant, width, n); !slices.Equal(h.Weights, make([]float32, n*width)) {
			t.Errorf("%v has the components %v", constant, h.Weights)
		}
	}
}
