package lineage_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/partition"
	"pupil/internal/data/site"
	"pupil/internal/data/source"
	"pupil/internal/task/number"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
	"pupil/storage/mem"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// large is the first scene whose file is packed smaller.
const large = 100

// open makes a source of files with numbered scenes, and of a table of tags if there is one.
func open(t *testing.T, scenes map[string]int, tags string) *dataset.Source {
	folder, o := t.TempDir(), source.Options{Loose: true}
	for name, scene := range scenes {
		testfile.Write(t, filepath.Join(folder, name), testscene.View{Scene: scene, Side: 32 + scene/large*800}.PNG(t))
	}
	if tags != "" {
		o.Task, o.Labels = "tags", filepath.Join(folder, "tags.csv")
		testfile.Write(t, o.Labels, []byte("file,tags\n"+tags))
	}
	s := must(intake.OpenParts(t.Context(), folder, o))[0]
	t.Cleanup(func() { s.Close() })
	return s
}

func pack(t *testing.T, s *dataset.Source, side int) *dataset.Dataset {
	b := mem.New()
	s.Smaller(side)
	if _, _, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{}); err != nil {
		t.Fatal(err)
	}
	if side != imagefile.Side { // as an older build packs it
		must(0, b.Delete(t.Context(), "reduced.json"))
	}
	return must(dataset.Open(t.Context(), b))
}

// merge lists the old training images, the old held-out ones and the new ones.
func merge(t *testing.T, p *lineage.Parent, s *dataset.Source, replace bool) string {
	classes := lineage.Extend(p.Classes(), s.Classes, replace)
	m := must(lineage.NewMerge(t.Context(), p, classes, replace))
	if s.Task != "" {
		m.AlignTags(p.Classes(), s.Classes, []*dataset.Source{s})
	}
	partition.Relabel(s, classes)
	if err := m.Absorb(t.Context(), s, func(int, int) {}); err != nil {
		t.Fatal(err)
	}
	m.Finish()
	list := func(s *dataset.Source) (all []string) {
		for _, image := range s.Images {
			all = append(all, append([]string{""}, classes...)[image.Label+1]+"/"+image.Name+image.Target)
		}
		return slices.Sorted(slices.Values(all))
	}
	return fmt.Sprint(list(m.Train), list(m.Test), list(s))
}

func TestMerge(t *testing.T) {
	p := &lineage.Parent{
		Train: pack(t, open(t, map[string]int{"cat/a.png": 1, "dog/b.png": large, "c.png": 3}, ""), imagefile.Side),
		Test:  pack(t, open(t, map[string]int{"dog/d.png": large + 1}, ""), 500),
	}
	const old = "[/c.png cat/a.png dog/b.png] [dog/d.png] "
	for name, c := range map[string]struct {
		given   map[string]int
		replace bool
		want    string
	}{
		"the same again":      {map[string]int{"cat/a.png": 1, "dog/b.png": large, "dog/d.png": large + 1}, false, old + "[]"},
		"renamed":             {map[string]int{"cat/x.png": 1, "dog/y.png": large}, false, old + "[]"},
		"without labels":      {map[string]int{"a.png": 1, "d.png": large + 1}, false, old + "[]"},
		"a name that is used": {map[string]int{"cat/a.png": 7, "ant/a.png": 8}, false, old + "[ant/2/a.png cat/2/a.png]"},
		"relabelled":          {map[string]int{"cat/a.png": large, "ant/c.png": 3, "ant/d.png": large + 1}, false, "[ant/c.png cat/a-2.png cat/a.png] [ant/d.png] []"},
		"replaced":            {map[string]int{"dog/d.png": large + 1, "puma/a.png": 1}, true, "[puma/a.png] [dog/d.png] []"},
	} {
		if got := merge(t, p, open(t, c.given, ""), c.replace); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// A table that names only a new tag takes no old tag away, and asserts nothing about them.
func TestMergeTags(t *testing.T) {
	p := &lineage.Parent{Train: pack(t, open(t, map[string]int{"a.png": 1, "b.png": 2}, "a.png,sea\nb.png,sea;sky\n"), imagefile.Side)}
	p.Config.Task = "tags"
	got := merge(t, p, open(t, map[string]int{"a.png": 1, "c.png": 3}, "a.png,boat\nc.png,boat\n"), false)
	if want := `[/a.png{"yes":["boat","sea"]} /b.png{"yes":["sea","sky"]}] [] [/c.png{"yes":["boat"],"unknown":["sea","sky"]}]`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestBinsGrow(t *testing.T) {
	if got := lineage.Bins(number.Task{}, []string{"0", "1", "2"}, []dataset.Image{{Target: "4"}, {}}); fmt.Sprint(got) != "[0 1 2 3 4]" {
		t.Error(got)
	}
}

// Unlabelled images that a run held out to compare its student with the teacher are old training images to an update, and can be labelled.
func TestUnlabelledHeldOutImagesAreKept(t *testing.T) {
	p := &lineage.Parent{
		Train: pack(t, open(t, map[string]int{"a/1.png": 1, "b/2.png": 2}, ""), imagefile.Side),
		Test:  pack(t, open(t, map[string]int{"x.png": 3, "y.png": 4}, ""), imagefile.Side),
	}
	p.Config.Classes = []string{"a", "b"}
	if got := merge(t, p, open(t, map[string]int{"a/x.png": 3, "b/5.png": 5}, ""), false); got != "[/y.png a/1.png a/x.png b/2.png] [] [b/5.png]" {
		t.Error(got)
	}
}

// An unlabelled image moves to the site at which it is given again. An image keeps its site when it gets a label, and stays held out without one.
func TestMergeKeepsSites(t *testing.T) {
	p := &lineage.Parent{
		Train: pack(t, open(t, map[string]int{"a/1.png": 1, "b/2.png": 2, "3.png": 3, "unlabelled/--site=yard/4.png": 4}, ""), imagefile.Side),
		Test:  pack(t, open(t, map[string]int{"a/5.png": 5, "b/6.png": 6, "unlabelled/--site=yard/7.png": 7}, ""), imagefile.Side),
	}
	given := open(t, map[string]int{"a/x.png": 4, "b/2.png": 2, "y.png": 3, "z.png": 1}, "")
	for i, image := range given.Images {
		if image.Label < 0 {
			given.Images[i].Name = site.Mark("field", image.Name)
		}
	}
	const want = "[/--site=field/y.png a/--site=yard/x.png a/1.png b/2.png] [/unlabelled/--site=yard/7.png a/5.png b/6.png] []"
	if got := merge(t, p, given, false); got != want {
		t.Error(got)
	}
}

func TestHeirsAreFoundByTheirImages(t *testing.T) {
	p := &lineage.Parent{Train: pack(t, open(t, map[string]int{"cat/1.png": 1, "cat/2.png": 2, "dog/3.png": 3, "dog/4.png": 4}, ""), imagefile.Side)}
	for name, c := range map[string]struct {
		given map[string]int
		want  string
	}{
		"renamed, with more": {map[string]int{"puss/1.png": 1, "puss/2.png": 2, "puss/5.png": 5, "fox/6.png": 6}, "map[cat:[puss]]"},
		"split":              {map[string]int{"lynx/1.png": 1, "fox/6.png": 6}, "map[cat:[cat lynx]]"},
		"merged":             {map[string]int{"pet/1.png": 1, "pet/2.png": 2, "pet/3.png": 3, "pet/4.png": 4, "fox/6.png": 6}, "map[cat:[pet] dog:[pet]]"},
		"still there":        {map[string]int{"lynx/1.png": 1, "lynx/2.png": 2, "cat/5.png": 5}, "map[cat:[cat lynx]]"},
	} {
		if got := fmt.Sprint(must(p.FindHeirs(t.Context(), dataset.Parts{open(t, c.given, "")}, false))); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// The images of a split class that get no new label lose their old one, even if another class takes its name.
func TestOrphansOfASplit(t *testing.T) {
	p := &lineage.Parent{
		Train: pack(t, open(t, map[string]int{"cat/1.png": 1, "cat/2.png": 2, "dog/3.png": 3}, ""), imagefile.Side),
		Test:  pack(t, open(t, map[string]int{"cat/4.png": 4, "cat/5.png": 5}, ""), imagefile.Side),
		Heirs: lineage.Heirs{"cat": {"lynx", "puma"}, "dog": {"cat"}},
	}
	if got := merge(t, p, open(t, map[string]int{"lynx/1.png": 1, "puma/4.png": 4}, ""), false); got != "[/cat/2.png cat/3.png lynx/1.png] [puma/4.png] []" {
		t.Error(got)
	}
}
