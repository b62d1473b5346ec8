package dataset_test

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/tools/testfile"
)

func open(t testing.TB, place string) *dataset.Source {
	t.Helper()
	s, err := intake.OpenSource(t.Context(), place, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// imageNames are those of images below their classes.
func imageNames(s *dataset.Source, images []dataset.Image) []string {
	all := make([]string, len(images))
	for i, m := range images {
		if all[i] = m.Name; m.Label >= 0 {
			all[i] = s.Classes[m.Label] + "/" + m.Name
		}
	}
	return all
}

func read(t testing.TB, m dataset.Image) []byte {
	t.Helper()
	data, err := m.Read(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// examples reads all examples of a pair of files.
// choice says which images of a place are wanted.
type choice struct {
	labels         string
	classes        []string
	skip, perClass int
}

func choose(ctx context.Context, place string, c choice) ([]string, error) {
	s, err := intake.OpenSource(ctx, place, source.Options{Labels: c.labels, Classes: c.classes})
	if err != nil {
		return nil, err
	}
	images, err := s.Choose(c.skip, c.perClass)
	return imageNames(s, images), err
}

func TestChoose(t *testing.T) {
	images, labels := testfile.IDXFiles(t, 10) // labels 0 1 2 0 1 2 0 1 2 0
	root := t.TempDir()
	for i := range 6 {
		testfile.Write(t, filepath.Join(root, "dog", fmt.Sprintf("d%d.png", i)), grey(t, i+1, 9))
	}
	for i := range 2 {
		testfile.Write(t, filepath.Join(root, "cat", "deep", fmt.Sprintf("c%d.PNG", i)), grey(t, i+1, 8))
	}
	testfile.Write(t, filepath.Join(root, "cat", "notes.txt"), []byte("no image"))
	testfile.Write(t, filepath.Join(root, "cat", ".hidden.png"), []byte("no image"))
	for name, tt := range map[string]struct {
		place string
		choice
		want string // names, or an error
	}{
		"IDX": {
			images,
			choice{labels: labels},
			"0/00000.png 1/00001.png 2/00002.png 0/00003.png 1/00004.png 2/00005.png 0/00006.png 1/00007.png 2/00008.png 0/00009.png",
		},
		"named classes":     {images, choice{labels: labels, classes: []string{"a", "b", "c"}, perClass: 1}, "a/00000.png b/00001.png c/00002.png"},
		"skip":              {images, choice{labels: labels, perClass: 1, skip: 2}, "0/00006.png 1/00007.png 2/00008.png"},
		"skip without end":  {images, choice{labels: labels, skip: 3}, "0/00009.png"},
		"no labels":         {images, choice{perClass: 2, skip: 1}, "00001.png 00002.png"},
		"too few":           {images, choice{labels: labels, perClass: 4}, `error: class "1" has 3 images, fewer`},
		"too few unlabeled": {images, choice{perClass: 11}, "error: the source has 10 images"},
		"too few classes":   {images, choice{labels: labels, classes: []string{"a", "b"}}, "error: the label 2"},
		"classes, no file":  {images, choice{classes: []string{"a"}}, "error: no label file"},
		"no such file":      {images, choice{labels: labels + "x"}, "error: no such file"},
		"wrong file":        {images, choice{labels: images}, "error: another kind of file"},

		"a folder, mixed evenly": { // 1/4, 3/4 of the cats among 1/12, 3/12 ... of the dogs
			root, choice{}, "dog/d0.png cat/deep/c0.PNG dog/d1.png dog/d2.png dog/d3.png cat/deep/c1.PNG dog/d4.png dog/d5.png",
		},
		"some of it":          {root, choice{perClass: 1, skip: 1}, "cat/deep/c1.PNG dog/d1.png"},
		"classes in an order": {root, choice{classes: []string{"dog", "cat", "cow"}, skip: 1}, "dog/d1.png dog/d2.png dog/d3.png cat/deep/c1.PNG dog/d4.png dog/d5.png"},
		"an unknown class":    {root, choice{classes: []string{"dog"}}, "error: folder cat is not one of"},
		"too few in a folder": {root, choice{perClass: 3}, `error: class "cat" has 2 images`},
	} {
		got, err := choose(t.Context(), tt.place, tt.choice)
		want, fails := strings.CutPrefix(tt.want, "error: ")
		switch {
		case fails && (err == nil || !strings.Contains(err.Error(), want)):
			t.Errorf("%s: %v, want an error with %q", name, err, want)
		case !fails && (err != nil || strings.Join(got, " ") != want):
			t.Errorf("%s: images %q, %v; want %s", name, got, err, want)
		}
	}
	if s := open(t, root); !bytes.Equal(read(t, s.Images[0]), grey(t, 1, 8)) {
		t.Error("an image is not read as it is")
	}
}

// TestHoldOut: a share of each class is held out, images with the same bytes stay together, and names do not matter.
func TestHoldOut(t *testing.T) {
	ctx := context.Background()
	root, renamed := t.TempDir(), t.TempDir()
	for i := range 40 {
		data := grey(t, 30+i%3, uint8(i))
		testfile.Write(t, filepath.Join(root, "cat", fmt.Sprint(i, ".png")), data)
		testfile.Write(t, filepath.Join(renamed, "cat", fmt.Sprint(100-i, ".png")), data)
	}
	for i := range 10 {
		data := grey(t, 31, uint8(100+i%5)) // each twice
		testfile.Write(t, filepath.Join(root, "dog", fmt.Sprint(i, ".png")), data)
		testfile.Write(t, filepath.Join(renamed, "dog", fmt.Sprint(100-i, ".png")), data)
	}
	testfile.Write(t, filepath.Join(root, "fox", "only.png"), grey(t, 31, 200))
	testfile.Write(t, filepath.Join(root, "fox", "broken.png"), []byte("no image"))
	testfile.Write(t, filepath.Join(root, "fox", "cat.png"), grey(t, 30, 0)) // that of a cat
	testfile.Write(t, filepath.Join(renamed, "fox", "only.png"), grey(t, 31, 200))

	s := open(t, root)
	var last int
	v, err := s.Survey(ctx, func(done, total int) { last = done*1000 + total })
	if err != nil {
		t.Fatal(err)
	}
	if v.Side != 2 || last != 53053 {
		t.Errorf("shorter side %d, progress ended with %d", v.Side, last)
	}
	torn := 0
	for _, twins := range v.Twins {
		if twins.Torn {
			torn++
			if !slices.ContainsFunc(twins.Origins, func(o string) bool { return strings.HasSuffix(o, "fox/cat.png") }) {
				t.Errorf("another pair is torn: %q", twins.Origins)
			}
		}
	}
	if len(v.Twins) != 6 || torn != 1 {
		t.Errorf("%d groups of twins, %d of them torn; want 6 and 1", len(v.Twins), torn)
	}

	train, held := s.HoldOut(v, 0.1)
	if len(train.Images)+len(held.Images) != len(s.Images) {
		t.Fatalf("%d and %d images of %d", len(train.Images), len(held.Images), len(s.Images))
	}
	byClass := map[string]int{}
	for _, m := range held.Images {
		byClass[s.Classes[m.Label]]++
	}
	// The foxes are too few to spare one.
	if byClass["cat"] != 4 || byClass["dog"] != 2 || byClass["fox"] != 0 {
		t.Errorf("held out of each class: %v", byClass)
	}

	if a, b := heldOut(t, root, "cat"), heldOut(t, renamed, "cat"); !slices.Equal(a, b) {
		t.Error("with other names other images are held out")
	}

	v.Seen = map[string]bool{}
	for _, m := range held.Images {
		data, err := m.Read(ctx)
		if err != nil {
			t.Fatal(err)
		}
		v.Seen[dataset.Sum(data)] = true
	}
	_, others := s.HoldOut(v, 0.1)
	if len(others.Images) < 4 || slices.ContainsFunc(others.Images, func(m dataset.Image) bool {
		return slices.ContainsFunc(held.Images, func(h dataset.Image) bool { return h.Origin == m.Origin })
	}) {
		t.Errorf("%d images are held out, some of them seen before", len(others.Images))
	}
}

// heldOut returns what is held out of a class of a folder, sorted.
func heldOut(t *testing.T, root, class string) []string {
	t.Helper()
	ctx := context.Background()
	s := open(t, root)
	v, err := s.Survey(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, held := s.HoldOut(v, 0.2)
	var out []string
	for _, m := range held.Images {
		if s.Classes[m.Label] == class {
			out = append(out, string(read(t, m)))
		}
	}
	slices.Sort(out)
	return out
}

// TestFront: what passes on to internal/data/source arrives whole.
func TestFront(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"train/cat/1.png", "test/cat/2.png", "train/notes.txt"} {
		testfile.Write(t, filepath.Join(root, name), grey(t, 1, 1))
	}
	if splits, err := source.Splits(t.Context(), root); err != nil || len(splits) != 2 || splits[1].Name != splitname.Test {
		t.Errorf("splits %v, %v", splits, err)
	}
	if l, err := source.List(t.Context(), root); err != nil || len(l.Paths) != 2 || l.Paths[0] != "test/cat/2.png" || l.Others[".txt"] != 1 {
		t.Errorf("listed %+v, %v", l, err)
	}
	x, err := source.ReadIDX(bytes.NewReader(testfile.IDX([]byte{1, 2}, 0x803, 1, 1, 2)), bytes.NewReader(testfile.IDX([]byte{7}, 0x801, 1)))
	if err != nil || x.Count != 1 || x.Height != 1 || x.Width != 2 {
		t.Fatalf("IDX %+v, %v", x, err)
	}
	var got []string
	for e, err := range x.All() {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, fmt.Sprint(e.Image.Pix, e.Label))
	}
	if !slices.Equal(got, []string{"[1 2] 7"}) {
		t.Errorf("examples %q", got)
	}
}
