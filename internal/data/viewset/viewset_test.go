package viewset_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/viewset"
)

func checksums(n int) []uint64 {
	r, sums := random.New(random.PurposeTest, 1), make([]uint64, n)
	for i := range sums {
		sums[i] = r.Uint64()
	}
	return sums
}

func keys(s *viewset.Set) map[uint64]bool {
	all := map[uint64]bool{}
	for _, v := range s.Range(-5, math.MaxInt) {
		all[s.Key(v)] = true
	}
	return all
}

func TestHeldOutImagesAreNeverBlendedIn(t *testing.T) {
	sums, blends := checksums(60), 0
	s := viewset.New(nil, sums[:40], sums[40:], 9, 0.5)
	for _, v := range s.Range(0, s.Count()) {
		if v.Share == 0 {
			continue
		}
		if blends++; v.Partner >= 40 || v.Partner == v.Image || v.Share > 0.5 {
			t.Errorf("%+v", v)
		}
	}
	if blends != 4*60 {
		t.Errorf("%d views are blends", blends)
	}
}

func TestEpochsUseEachStoredViewInTurn(t *testing.T) {
	s := viewset.New(nil, checksums(10), nil, 4, 0.5)
	unused := keys(s)
	for i := range 10 * 4 {
		if v := s.At(i%10, 7+i/10); !v.Plain() {
			delete(unused, s.Key(v))
		}
	}
	if len(keys(s)) != 30 || len(unused) > 0 {
		t.Errorf("%d of %d views are not used", len(unused), len(keys(s)))
	}
}

// With more views, another order and one more image, only the two blends that the new image takes over must be computed again.
func TestViewsServeALargerJob(t *testing.T) {
	sums := checksums(101)
	lost := keys(viewset.New(nil, sums[:100], nil, 5, 0.5))
	slices.Reverse(sums)
	for key := range keys(viewset.New(nil, sums, nil, 8, 0.5)) {
		delete(lost, key)
	}
	if len(lost) != 2 {
		t.Errorf("%d views are lost", len(lost))
	}
}

// A student without operations of its own sees just what the teacher has seen, whatever the job's seed and epoch.
func TestStudentSeesTheTeachersView(t *testing.T) {
	teacher, _ := augment.New(augment.Config{Size: 8, Channels: 1, Flip: 0.5, Crop: augment.Crop{Scale: [2]float64{0.2, 0.8}}})
	student, _ := augment.New(augment.Config{Size: 8, Channels: 1})
	views, err := augment.NewViews(teacher, student, augment.PolicyNested)
	if err != nil {
		t.Fatal(err)
	}
	var pixels []uint8
	for _, n := range checksums(800) {
		pixels = append(pixels, uint8(n))
	}
	img, partner := &augment.Image{Width: 20, Height: 20, Channels: 1, Pix: pixels[:400]}, &augment.Image{Width: 16, Height: 25, Channels: 1, Pix: pixels[400:]}
	s, different := viewset.New(views, checksums(3), nil, 5, 0.5), map[[64]float32]bool{}
	for i, v := range s.Range(0, s.Count()) {
		var theirs, own, alone [64]float32
		s.Teacher(theirs[:], teacher, v, img, partner)
		s.Teacher(alone[:], teacher, v, img, nil)
		s.Student(own[:], augment.Key{Seed: 5, Epoch: uint64(i)}, v, img, partner)
		if different[theirs] = true; own != theirs || (alone == theirs) != (v.Share == 0) {
			t.Errorf("%+v: the student sees another view, or the blend is wrong", v)
		}
	}
	if len(different) != s.Count() {
		t.Errorf("only %d of %d views differ", len(different), s.Count())
	}
}
