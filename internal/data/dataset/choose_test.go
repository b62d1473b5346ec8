package dataset_test

import (
	"fmt"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
)

func TestMixIsTheOrderOfPacking(t *testing.T) {
	s := &dataset.Source{Classes: []string{"a", "b", "c"}}
	for i := range 100 {
		s.Images = append(s.Images, dataset.Image{Name: fmt.Sprint(i), Label: i*i/2500 - 1})
	}
	want, err := s.Choose(0, 0)
	s.Mix()
	got, other := s.Choose(0, 0)
	if err != nil || other != nil || !slices.EqualFunc(got, want, func(a, b dataset.Image) bool { return a.Name == b.Name }) {
		t.Fatalf("the order has changed: %v, %v", err, other)
	}
	if &got[0] != &s.Images[0] {
		t.Error("images that are in order were copied")
	}
}
