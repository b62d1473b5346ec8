package plan

import (
	"errors"
	"fmt"
	"image/color"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/data/site"
	"pupil/internal/data/splitname"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// scenes is an album of images that are not blank.
func scenes(t *testing.T, root string, folders map[string][2]int) string {
	root = filepath.Join(t.TempDir(), root)
	for folder, numbers := range folders {
		for i := numbers[0]; i < numbers[1]; i++ {
			testfile.Write(t, filepath.Join(root, folder, fmt.Sprint(i, ".png")), testscene.View{Scene: i, Side: 32}.PNG(t))
		}
	}
	return root
}

// atSite counts a packed dataset's images from a site, by their classes.
func (m *stages) atSite(folder, name string) map[string]int {
	d, counts := m.open(folder), map[string]int{}
	labels := must(d.Labels(m.t.Context()))
	for i, image := range must(d.Names(m.t.Context())) {
		if site.Of(image) == name {
			counts[append([]string{""}, d.Manifest().Classes...)[labels[i]+1]]++
		}
	}
	return counts
}

func TestASitesFoldersGiveLabels(t *testing.T) {
	home := scenes(t, "home", map[string][2]int{"cat": {0, 5}, "big_dog": {5, 10}})
	yard := scenes(t, "yard", map[string][2]int{".": {10, 13}, "Cat": {13, 15}, "may/big dog": {15, 16}, "cat/unlabelled": {16, 17}, "zebra": {17, 19}, "june": {0, 1}})
	img(t, filepath.Join(yard, "lens cap.png"), color.Black)
	m := packed(t, Config{Pictures: home, Sites: []string{yard}})
	if train, test := fmt.Sprint(m.atSite("train", "yard")), fmt.Sprint(m.atSite("test", "yard")); train != "map[:6 cat:1]" || test != "map[big_dog:1 cat:1]" {
		t.Errorf("train has %s, and test %s", train, test)
	}
	for _, want := range []string{"1 blank frame", "1 duplicate", "unlabelled ones of your classes: june, zebra"} {
		if !strings.Contains(m.said(), want) {
			t.Errorf("%q is not in:\n%s", want, m.said())
		}
	}
	if s := m.d.split; s.drawn == "" || s.siteList() != "yard" || !s.adapts() {
		t.Errorf("%+v", s)
	}
}

func TestASitesImagesAreHeldOut(t *testing.T) {
	usual := map[string][2]int{"cat": {0, 5}, "dog": {5, 10}}
	split := map[string][2]int{"train/cat": {0, 5}, "train/dog": {5, 10}, "test/dog": {10, 12}}
	unlabelled, labelled := scenes(t, "yard", map[string][2]int{".": {20, 110}}), scenes(t, "yard", map[string][2]int{"cat": {20, 30}, "dog": {30, 40}})
	for name, c := range map[string]struct {
		home    map[string][2]int
		site    string
		holdOut float64
		want    Site
	}{
		"to compare with the teacher": {usual, unlabelled, 0, Site{"yard", 70, 20}},
		"half of the labelled ones":   {usual, labelled, 0, Site{"yard", 10, 10}},
		"half, beside a test folder":  {split, labelled, 0, Site{"yard", 10, 10}},
		"none on request":             {usual, labelled, -1, Site{"yard", 20, 0}},
	} {
		m := packed(t, Config{Pictures: scenes(t, "home", c.home), Sites: []string{c.site}, HoldOut: c.holdOut})
		if got := m.made().Sites; !slices.Equal(got, []Site{c.want}) || m.d.teacher.head != (c.site == unlabelled) {
			t.Errorf("%s: %v, and a teacher is needed: %t", name, got, m.d.teacher.head)
		}
		if m.d.survey.ownSplit && fmt.Sprint(m.atSite(splitname.Test, "")) != "map[dog:2]" {
			t.Errorf("%s: the user's own test images have become %v", name, m.atSite(splitname.Test, ""))
		}
	}
}

func TestASiteAmongTheUnlabelledImagesKeepsItsOwn(t *testing.T) {
	unsure := scenes(t, "unsure", map[string][2]int{".": {10, 14}, "yard": {14, 20}})
	m := packed(t, Config{Pictures: scenes(t, "home", map[string][2]int{"cat": {0, 5}, "dog": {5, 10}}), Unlabelled: unsure, Sites: []string{filepath.Join(unsure, "yard")}})
	if yard, home := m.atSite("train", "yard")[""], m.atSite("train", "")[""]; yard != 6 || home != 4 {
		t.Errorf("%d unlabelled images are from the site, and %d from home", yard, home)
	}
}

func TestSiteNames(t *testing.T) {
	got := SiteNames([]string{"/data/north gate/", "/data/clinic/unlabelled", "/old/clinic/Images", "s3://frames-2027/train?endpoint=http://store:9000", "/a/b=c"})
	if want := []string{"north-gate", "clinic", "clinic-2", "frames-2027", "b-c"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSitesThatAreRefused(t *testing.T) {
	home, heap := scenes(t, "home", map[string][2]int{"cat": {0, 3}, "dog": {3, 6}}), scenes(t, "heap", map[string][2]int{".": {6, 9}})
	for want, c := range map[string]Config{
		"--site: ":         {Pictures: home, Sites: []string{filepath.Join(heap, "missing")}},
		"use --unlabelled": {Pictures: home, Sites: []string{heap}, Faces: true},
		"two classes":      {Pictures: heap, Sites: []string{heap}},
	} {
		if err := newStages(t, c).pack(); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
