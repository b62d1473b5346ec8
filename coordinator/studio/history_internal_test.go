package studio

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
)

// contents has the images and folders of a project, what is dismissed, and the names of its first student's classes.
func contents(t *testing.T, p *Project) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := filepath.WalkDir(p.path(imagesFolder), func(path string, e fs.DirEntry, err error) error {
		if all[path] = ""; err == nil && !e.IsDir() {
			all[path] = string(testfile.Read(t, path))
		}
		return err
	})
	dismissed, unread := p.dismissed()
	names, unnamed := p.names(1)
	if err := errors.Join(err, unread, unnamed); err != nil {
		t.Fatal(err)
	}
	all["rest"] = string(testfile.Marshal(t, []any{dismissed, names}))
	return all
}

// reopen closes a project, and opens it again.
func reopen(t *testing.T, p *Project) *Project {
	t.Helper()
	p.Close()
	p, err := OpenProject(p.Folder)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

// Any sequence of edits can be undone step by step, and done again, with restarts in between.
func TestUndo(t *testing.T) {
	classes := []string{"rose", "Rose", "tulip", "aster", album.Unsorted}
	for seed := range uint64(20) {
		p, r := openTest(t), random.New(random.PurposeTest, seed)
		for i, class := range []string{"rose", "rose", "tulip", album.Unsorted} {
			testfile.Write(t, p.path(imagesFolder, class, []string{"1.png", "2.png"}[i%2]), drawn(t, i))
		}
		testfile.Write(t, p.training(1, namesFile), []byte(`{"rose": "rose", "tulip": "tulip"}`))
		states := []map[string]string{contents(t, p)}
		for i := range 12 {
			class, other := classes[r.IntN(len(classes))], classes[r.IntN(len(classes))]
			switch some := []album.Path{{Class: class, Name: "1.png"}, {Class: class, Name: "2.png"}}; r.IntN(7) { // many fail, wholly or in part
			case 0:
				_, _ = p.Move(some, other)
			case 1:
				_, _ = p.Move(some, "")
			case 2:
				_, _ = p.RenameClass(class, other)
			case 3:
				_ = p.RemoveClass(class)
			case 4:
				_, _ = p.AddClass(class)
			case 5:
				_ = p.dismiss(album.ShowWrong, []string{class})
			case 6:
				data := drawn(t, 10+i)
				_, _ = p.Receive(describe(t, class, "1.png", data), 0, bytes.NewReader(data))
			}
			states = append(states[:len(p.history.done)], contents(t, p)) // uploads join the one before
		}
		for at := len(states) - 2; at >= 0; at-- {
			p = reopen(t, p)
			if err := p.undo(false); err != nil || !maps.Equal(contents(t, p), states[at]) {
				t.Fatalf("seed %d: edit %d is not undone, error %v", seed, at+1, err)
			}
		}
		for at := 1; at < len(states); at++ {
			p = reopen(t, p)
			if err := p.undo(true); err != nil || !maps.Equal(contents(t, p), states[at]) {
				t.Fatalf("seed %d: edit %d is not done again, error %v", seed, at, err)
			}
		}
	}
}

// An undo replaces nothing that was put there from outside, and takes back what it can.
func TestUndoAfterOutsideChange(t *testing.T) {
	p := openTest(t)
	for _, name := range []string{"1.png", "2.png"} {
		testfile.Write(t, p.path(imagesFolder, "rose", name), []byte(name))
	}
	if _, err := p.Move([]album.Path{{Class: "rose", Name: "1.png"}, {Class: "rose", Name: "2.png"}}, "tulip"); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, p.path(imagesFolder, "rose", "2.png"), []byte("new"))
	err := p.undo(false)
	got, _ := os.ReadFile(p.path(imagesFolder, "rose", "2.png"))
	if !errors.Is(err, ErrMissing) || string(got) != "new" || !isThere(p.path(imagesFolder, "rose", "1.png")) || !isThere(p.path(imagesFolder, "tulip", "2.png")) {
		t.Errorf("error %v, and there is %q", err, contents(t, p))
	}
}

// A damaged journal gives a history that stays within the project, and that compacting does not change.
func FuzzJournal(f *testing.F) {
	e := event{Title: "moved", Steps: []step{{Kind: stepMove, Path: "pictures/a", Other: "pictures/b"}}}
	for _, last := range [][]byte{e.line(eventUndo), e.line(eventRedo), e.line(eventMore)[:20], bytes.ReplaceAll(e.line(eventEdit), []byte("pictures"), []byte(".."))} {
		f.Add(append(e.line(eventEdit), last...))
	}
	f.Fuzz(func(t *testing.T, journal []byte) {
		h := replay(journal)
		if again := replay(h.journal()); !bytes.Equal(again.journal(), h.journal()) {
			t.Errorf("%+v becomes %+v", h, again)
		}
		for _, e := range append(h.done, h.undone...) {
			if !filepath.IsLocal(e.Steps[0].Path) {
				t.Errorf("%+v is accepted", e)
			}
		}
	})
}
