package site_test

import (
	"slices"
	"testing"

	"pupil/internal/data/classname"
	"pupil/internal/data/site"
)

func TestAMarkSurvivesMoreFolders(t *testing.T) {
	marked := site.Mark("yard", "may/1.jpg")
	for name, want := range map[string]string{marked: "yard", "cat/2/" + marked: "yard", "yard/1.jpg": "", classname.AtSite + "yard.jpg": ""} {
		if got := site.Of(name); got != want {
			t.Errorf("%s is from %q, want %q", name, got, want)
		}
	}
	if got := classname.OwnName(marked); got != "may/1.jpg" {
		t.Errorf("its owner sees %s", got)
	}
}

func TestSample(t *testing.T) {
	numbers := []int{1, site.Home, 2, 1, 1, 2}
	if got := site.Sample([]int{5, 4, 3, 2, 1, 0}, numbers, 2); !slices.Equal(got, []int{5, 4, 3, 2}) {
		t.Error(got)
	}
}
