package studio

import (
	"archive/zip"
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// unzip takes an archive into a project, and returns the fates of its images. These are drawn from their numbers.
func unzip(t *testing.T, p *Project, planned Planned, images map[string]int) map[Fate]int {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, n := range images {
		f, _ := z.Create(name) // A buffer does not fail.
		_, _ = f.Write(drawn(t, n))
	}
	_ = z.Close()
	planned.Name, planned.Archive, planned.Unsorted = "photos.zip", true, true
	archive, now := filepath.Join(t.TempDir(), planned.Name), Unpacking{Fates: map[Fate]int{}}
	testfile.Write(t, archive, b.Bytes())
	if err := p.takeOut(t.Context(), archive, Upload{Planned: planned}, &now, func(Unpacking) {}); err != nil {
		t.Fatal(err)
	}
	return now.Fates
}

func imageFiles(p *Project) []string {
	return slices.Sorted(slices.Values(testdisk.Files(p.path(imagesFolder))))
}

func TestUnsortedImagesGetTheClassTheyAreDroppedOn(t *testing.T) {
	images := map[string]int{"holiday/a.png": 0, "holiday/b.png": 1}
	for _, planned := range []Planned{{Class: "rose"}, {Fallback: "rose"}} {
		p := openTest(t)
		unzip(t, p, Planned{}, images)
		before := imageFiles(p)
		if err := p.edit("drew", func(e *edit) error { return p.markTest(e, []album.Sum{album.SumOf(drawn(t, 0))}, false) }); err != nil {
			t.Fatal(err)
		}
		fates := unzip(t, p, planned, images)
		test, _ := p.testSet()
		if classes, _ := p.Classes(); fates[fateLabelled] != 2 || len(imageFiles(p)) != 2 || !slices.Equal(classes, []Class{{"rose", 2}}) || !test[album.SumOf(drawn(t, 0))] {
			t.Errorf("%+v: the fates are %v, the files %q, and the test set %v", planned, fates, imageFiles(p), test)
		}
		if err := p.undo(false); err != nil || !slices.Equal(imageFiles(p), before) {
			t.Errorf("undone, the files are %q, error %v", imageFiles(p), err)
		}
	}
}

func TestArchiveKeepsItsOwnClasses(t *testing.T) {
	for want, images := range map[string]map[string]int{
		"[{aster 1} {tulip 1}]": {"aster/a.png": 0, "tulip/b.png": 1}, "[{tulip 1}]": {"tulip/a.png": 0}, "[{rose 1} {tulip 0}]": {"a.png": 0},
	} {
		p := openTest(t)
		if _, err := p.AddClass("tulip"); err != nil {
			t.Fatal(err)
		}
		unzip(t, p, Planned{Fallback: "rose"}, images)
		if classes, err := p.Classes(); err != nil || fmt.Sprint(classes) != want {
			t.Errorf("%v gives the classes %v, error %v", images, classes, err)
		}
	}
}

// One image arrives again and again, under other names and for other classes.
func TestNoImageIsStoredTwice(t *testing.T) {
	p, data := openTest(t), drawn(t, 0)
	for _, c := range []struct {
		class, name string
		want        Fate
	}{
		{album.Unsorted, "a.png", fateAdded},
		{album.Unsorted, "a (1).png", fateKnown},
		{"rose", "b.png", fateLabelled},
		{"rose", "c.png", fateKnown},
		{album.Unsorted, "d.png", fateKnown},
		{"tulip", "a.png", fateDisputed},
		{"tulip", "e.png", fateDisputed},
	} {
		if a, err := p.Receive(describe(t, c.class, c.name, data), 0, bytes.NewReader(data)); err != nil || a.Fate != c.want || len(imageFiles(p)) != 1 {
			t.Errorf("%+v: %+v, error %v; the files are %q", c, a, err, imageFiles(p))
		}
	}
	if _, err := p.Move([]album.Path{{Class: "rose", Name: "a.png"}}, "aster"); err != nil {
		t.Fatal(err)
	}
	fates := unzip(t, p, Planned{}, map[string]int{"day/f.png": 0, "day/g.png": 1, "day/h.png": 1})
	if !maps.Equal(fates, map[Fate]int{fateKnown: 2, fateAdded: 1}) || len(imageFiles(p)) != 2 {
		t.Errorf("after a move, the fates are %v, and the files %q", fates, imageFiles(p))
	}

	boxes := boxesIn(t, map[string]any{"images/a.png": 0}).project
	if fates := unzip(t, boxes, Planned{}, map[string]int{"b.png": 0}); fates[fateKnown] != 1 {
		t.Errorf("with boxes, the fates are %v", fates)
	}
}
