package studio

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/data/target"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// boxesIn starts a project with boxes on some files of its folder of images. A number stands for an image.
func boxesIn(t *testing.T, files map[string]any) *Studio {
	t.Helper()
	p := openTest(t)
	if err := p.setTask(taskBoxes); err != nil {
		t.Fatal(err)
	}
	for name, content := range files {
		data := fmt.Append(nil, content)
		if n, image := content.(int); image {
			data = drawn(t, n)
		}
		testfile.Write(t, p.path(imagesFolder, name), data)
	}
	return start(t, p)
}

// shows lists each image with the classes of its boxes, or with its fault.
func shows(t *testing.T, s *Studio) (all []string) {
	t.Helper()
	if err := s.refresh(); err != nil {
		t.Fatal(err)
	}
	for _, m := range s.annotations.Load().images {
		line := m.Name + ":" + m.fault
		for _, b := range m.boxes {
			line += " " + b.Class
		}
		all = append(all, line)
	}
	return all
}

const box = " 0.5 0.5 0.2 0.2\n"

var pets = map[string]any{
	"classes.txt": "cat\ndog\nfox\n", "images/a.png": 0, "images/a.txt": "0" + box + "2" + box, "images/b.png": 1, "images/b.txt": "1" + box + "0" + box, "images/c.png": 2,
}

func TestEditsOfBoxesAreUndone(t *testing.T) {
	s := boxesIn(t, pets)
	before := contents(t, s.project)
	edits := []struct {
		path string
		body any
		want string
	}{
		{
			"/boxes/save",
			map[string]any{"class": boxedFolder, "name": "c.png", "version": versionOf(""), "boxes": []target.Box{{Class: "dog", Box: target.Rect{0, 0, 1, 1}}}},
			"a.png: cat fox, b.png: dog cat, c.png: dog",
		},
		{ // the first image has changed since its page saw it
			"/boxes/accept",
			[]labelling{{album.Path{Class: boxedFolder, Name: "a.png"}, "old", []target.Box{}}, {album.Path{Class: boxedFolder, Name: "b.png"}, versionOf("1" + box + "0" + box), []target.Box{
				{Class: "cat", Box: target.Rect{0, 0, 1, 1}}, {Class: "dog", Box: target.Rect{0, 0, 1, 1}},
			}}},
			"a.png: cat fox, b.png: cat dog, c.png: dog",
		},
		{"/classes/rename", naming{Class: "dog", Name: "wolf"}, "a.png: cat fox, b.png: cat wolf, c.png: wolf"},
		{"/classes/remove", naming{Class: "cat"}, "a.png: fox, b.png: wolf, c.png: wolf"},
		{"/classes/rename", naming{Class: "fox", Name: "Wolf", Merge: true}, "a.png: wolf, b.png: wolf, c.png: wolf"},
		{"/label", []move{{album.Path{Class: boxedFolder, Name: "a.png"}, ""}}, "b.png: wolf, c.png: wolf"},
	}
	for _, e := range edits {
		post(t, s, e.path, e.body)
		if got := strings.Join(shows(t, s), ", "); got != e.want {
			t.Errorf("after %s: %s", e.path, got)
		}
	}
	p := reopen(t, s.project)
	for range edits {
		if err := p.undo(false); err != nil {
			t.Fatal(err)
		}
	}
	if after := contents(t, p); !maps.Equal(after, before) {
		t.Errorf("undone, the files are %q", after)
	}
}

// Whichever step of removing a class is the last before a kill, no box has another's class.
func TestRemovingAClassMislabelsNothing(t *testing.T) {
	s := boxesIn(t, pets)
	post(t, s, "/classes/remove", naming{Class: "cat"})
	steps := s.project.history.done[0].Steps
	for _, step := range slices.Backward(steps) {
		if err := step.apply(s.project.Folder, false); err != nil {
			t.Fatal(err)
		}
		if got := strings.ReplaceAll(strings.Join(shows(t, s), ", "), " cat", ""); got != "a.png: fox, b.png: dog, c.png:" {
			t.Errorf("before the step on %s: %s", step.Path, got)
		}
	}
}

func TestOddLabelFiles(t *testing.T) {
	s := boxesIn(t, map[string]any{
		"classes.txt": "cat\n", "images/a.jpg": 0, "images/a.png": 1, "images/a.txt": "0" + box, "images/b.png": 2, "images/b.txt": "7" + box, "images/c.png": 3, "images/c.txt": "",
		"images/classes.png": 4, "images/d.png": 5, "images/d.txt/folder": "",
	})
	for i, want := range []string{"a.jpg: cat", "that of a.jpg", "class 7 has no name", "c.png:", "that of the classes", "is not a file"} {
		if got := shows(t, s)[i]; !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if done := s.annotations.Load().where(learned); len(done) != 2 {
		t.Errorf("%d images count as annotated", len(done))
	}
	save := func(name, class string) error {
		return attempt(t, s, "/boxes/save", map[string]any{"class": boxedFolder, "name": name, "version": "old", "boxes": []target.Box{{Class: class, Box: target.Rect{0, 0, 1, 1}}}})
	}
	if a, b, c := save("a.png", "cat"), save("b.png", "cat"), save("c.png", "owl"); !errors.Is(a, ErrNotTaken) || !errors.Is(b, ErrBusy) || !errors.Is(c, ErrNotTaken) {
		t.Errorf("a shared file: %v; an outdated version: %v; an unknown class: %v", a, b, c)
	}
	for _, name := range []string{"", "# cat", "owl:0,176,0::"} {
		if err := attempt(t, s, "/classes/rename", naming{Class: "cat", Name: name}); !errors.Is(err, ErrNotTaken) {
			t.Errorf("the name %q: %v", name, err)
		}
	}
}

// Images that would share a label file get different names, also those that came before the task was chosen.
func TestUploadsGetTheirOwnLabelFiles(t *testing.T) {
	p := openTest(t)
	for n, name := range []string{"a.png", "a.jpg", "a.gif", "classes.png", "a.gif"} {
		if n == 2 {
			if err := p.setTask(taskBoxes); err != nil {
				t.Fatal(err)
			}
		}
		if data := drawn(t, map[int]int{0: 0, 1: 1, 2: 2, 3: 3, 4: 2}[n]); bring(t, p, describe(t, album.Unsorted, name, data), data) != nil {
			t.Fatal(name)
		}
	}
	if got := testdisk.Files(p.path(imagesFolder)); !slices.Equal(got, []string{"images/a-2.png", "images/a-3.gif", "images/a.jpg", "images/classes-2.png"}) {
		t.Errorf("the files are %q", got)
	}
	if err := p.setTask(taskClasses); !errors.Is(err, ErrNotTaken) {
		t.Errorf("a project with images changes its task: %v", err)
	}
}

// TestMixed: just after an upload, the grid starts with images that can have guesses, and not with the first names.
func TestMixed(t *testing.T) {
	got := mixed([]annotated{{sum: 0}, {sum: 1 << 63}, {sum: 1}})
	if got[0].sum != 1 || got[2].sum != 0 {
		t.Errorf("the order is %+v", got)
	}
}
