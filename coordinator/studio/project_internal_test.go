package studio

import (
	"archive/zip"
	"bytes"
	"errors"
	"image"
	"image/color"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testfile"
)

// drawn is a small image, another one for each number.
func drawn(t *testing.T, n int) []byte {
	t.Helper()
	m := image.NewGray(image.Rect(0, 0, 40, 30))
	for i := range 40 * 30 {
		m.SetGray(i%40, i/40, color.Gray{uint8(i * (n + 1))})
	}
	return testfile.PNG(t, m)
}

func openTest(t *testing.T) *Project {
	t.Helper()
	p, err := OpenProject(filepath.Join(t.TempDir(), "flowers"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return p
}

func describe(t *testing.T, class, name string, data []byte) Upload {
	t.Helper()
	mark, err := markOf(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	return Upload{Class: class, Name: name, Archive: isArchive(name), Size: int64(len(data)), Mark: mark}
}

// TestUploadGoesOn: what has come is not sent again, neither of a file that was broken off nor of one that is here.
func TestUploadGoesOn(t *testing.T) {
	p, data := openTest(t), drawn(t, 1)
	u := describe(t, "rose", "1.png", data)
	half := int64(len(data) / 2)
	if a, err := p.Receive(u, 0, bytes.NewReader(data[:half])); err != nil || a.Done || a.Have != half {
		t.Fatalf("half of it: %+v, %v", a, err)
	}
	if _, err := p.Receive(u, 0, bytes.NewReader(data)); !errors.Is(err, ErrOffset) {
		t.Errorf("the beginning again: %v", err)
	}
	p.Close()
	p, err := OpenProject(p.Folder)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if a, err := p.Arrived(u); err != nil || a.Have != half {
		t.Fatalf("after a restart: %+v, %v", a, err)
	}
	if a, err := p.Receive(u, half, bytes.NewReader(data[half:])); err != nil || !a.Done || a.Fate != fateAdded || a.Name != "1.png" {
		t.Fatalf("the rest: %+v, %v", a, err)
	}
	if a, err := p.Arrived(u); err != nil || a.Fate != fateKnown {
		t.Errorf("the same image: %+v, %v", a, err)
	}
	other := drawn(t, 2)
	if a, err := p.Receive(describe(t, "rose", "1.png", other), 0, bytes.NewReader(other)); err != nil || a.Name != "1-2.png" {
		t.Errorf("another one of that name: %+v, %v", a, err)
	}
	if got, err := os.ReadFile(p.path(imagesFolder, "rose", "1.png")); err != nil || !bytes.Equal(got, data) {
		t.Errorf("the image has changed: %v", err)
	}
	if left, err := os.ReadDir(p.path(uploadsFolder)); err != nil || len(left) > 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
}

func TestWhatIsNotTaken(t *testing.T) {
	p, data := openTest(t), []byte("<!doctype html> not found")
	if _, err := p.Receive(describe(t, "rose", "1.jpg", data), 0, bytes.NewReader(data)); !errors.Is(err, ErrNotTaken) || !strings.Contains(err.Error(), "does not look like an image") {
		t.Errorf("a web page: %v", err)
	}
	good := describe(t, "rose", "1.png", drawn(t, 1))
	for name, change := range map[string]func(*Upload){
		"another folder": func(u *Upload) { u.Class = ".." }, "a path": func(u *Upload) { u.Name = "../1.png" }, "hidden": func(u *Upload) { u.Name = ".png" },
		"too large": func(u *Upload) { u.Size = limits.Picture + 1 }, "empty": func(u *Upload) { u.Size = 0 }, "no mark": func(u *Upload) { u.Mark = "../x" },
	} {
		u := good
		change(&u)
		if _, err := p.Receive(u, 0, strings.NewReader("x")); !errors.Is(err, ErrNotTaken) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := OpenProject(p.Folder); !errors.Is(err, ErrInUse) {
		t.Errorf("a second studio: %v", err)
	}
	if _, err := OpenProject(p.path(imagesFolder)); err != nil {
		t.Errorf("an empty folder: %v", err)
	}
	if _, err := OpenProject(filepath.Dir(p.Folder)); err == nil {
		t.Error("a folder of other files was taken")
	}
}

func TestClasses(t *testing.T) {
	p := openTest(t)
	for i, class := range []string{"rose", "rose", "tulip"} {
		data := drawn(t, i)
		if _, err := p.Receive(describe(t, class, "a.png", data), 0, bytes.NewReader(data)); err != nil {
			t.Fatal(err)
		}
	}
	want := func(want ...Class) {
		t.Helper()
		if got, err := p.Classes(); err != nil || !slices.Equal(got, want) {
			t.Errorf("%v, %v; want %v", got, err, want)
		}
	}
	want(Class{"rose", 2}, Class{"tulip", 1})
	if name, err := p.RenameClass("rose", "Rose/red"); err != nil || name != "Rose∕red" {
		t.Errorf("%q, %v", name, err)
	}
	want(Class{"Rose∕red", 2}, Class{"tulip", 1})
	if names, err := p.Move([]album.Path{{Class: "Rose∕red", Name: "a.png"}}, "tulip"); err != nil || !slices.Equal(names, []string{"a-2.png"}) {
		t.Errorf("%q, %v", names, err)
	}
	want(Class{"Rose∕red", 1}, Class{"tulip", 2})
	if _, err := p.RenameClass("Rose∕red", "tulip"); err != nil { // two become one
		t.Error(err)
	}
	want(Class{"tulip", 3})
	if _, err := p.Move([]album.Path{{Class: "tulip", Name: "a.png"}}, ""); err != nil {
		t.Error(err)
	}
	if err := p.RemoveClass("tulip"); err != nil {
		t.Error(err)
	}
	want()
	if kept, err := filepath.Glob(p.path(removedFolder, "*", "*.png")); err != nil || len(kept) != 3 {
		t.Errorf("kept are %q, %v", kept, err)
	}
	for _, class := range []string{"", "..", "a/b", `a\b`, "gone"} {
		if _, err := p.Pictures(class); !errors.Is(err, ErrMissing) {
			t.Errorf("the images of %q: %v", class, err)
		}
	}
	if _, err := p.file(album.Path{Class: "tulip", Name: "../../studio.json"}); !errors.Is(err, ErrMissing) {
		t.Errorf("a file elsewhere: %v", err)
	}
}

// TestUnpackRefusesTags: the error names the command that can learn them.
func TestUnpackRefusesTags(t *testing.T) {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, data := range map[string][]byte{
		"a.png": drawn(t, 0), "b.png": drawn(t, 1), "c.png": drawn(t, 2), "labels.csv": []byte("file,sea,trees\na.png,1,1\nb.png,0,1\nc.png,1,0\n"),
	} {
		f, _ := z.Create(name) // a buffer does not fail
		_, _ = f.Write(data)
	}
	_ = z.Close()
	p, archive := openTest(t), filepath.Join(t.TempDir(), "photos.zip")
	if err := os.WriteFile(archive, b.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
	err := p.takeOut(t.Context(), archive, describe(t, "", "photos.zip", b.Bytes()), new(Unpacking), func(Unpacking) {})
	if err == nil || !strings.Contains(err.Error(), "pupil train IMAGES FOLDER --task tags") {
		t.Error(err)
	}
}

// TestUnpack takes the images out of archives: of folders, and of a project as Teachable Machine saves it.
func TestUnpack(t *testing.T) {
	for archive, names := range map[string][]string{
		"photos.zip": {"photos/rose/1.png", "photos/tulip/1.png", "photos/tulip/broken.png", "photos/notes.txt"},
		"project.tm": {"rose-!-0.png", "tulip-!-0.png", "tulip-!-1.png", "manifest.json"},
		"sets.zip":   {"train/rose/1.png", "test/tulip/1.png", "train/tulip/broken.png"},
	} {
		p := openTest(t)
		var b bytes.Buffer
		z := zip.NewWriter(&b)
		for i, name := range names {
			f, err := z.Create(name)
			if err != nil {
				t.Fatal(err)
			}
			data := drawn(t, i)
			if i == 2 {
				data = []byte("no picture")
			}
			if _, err := f.Write(data); err != nil {
				t.Fatal(err)
			}
		}
		if err := z.Close(); err != nil {
			t.Fatal(err)
		}
		u := describe(t, "", archive, b.Bytes())
		if a, err := p.Receive(u, 0, bytes.NewReader(b.Bytes())); err != nil || !a.Done {
			t.Fatalf("%+v, %v", a, err)
		}
		if a, err := p.Arrived(u); err != nil || !a.Done {
			t.Errorf("%s again: %+v, %v", archive, a, err)
		}
		waiting, err := p.waiting()
		if err != nil || len(waiting) != 1 {
			t.Fatalf("%q, %v", waiting, err)
		}
		var last Unpacking
		if err := p.unpack(t.Context(), waiting[0], func(u Unpacking) { last = u }); err != nil {
			t.Fatal(err)
		}
		if last.Fates[fateAdded] != 2 || len(last.LeftOut) != 1 || !last.Over || last.Error != "" || strings.Contains(last.LeftOut[0].Picture, p.Folder) {
			t.Errorf("%s: %+v", archive, last)
		}
		if got, err := p.Classes(); err != nil || !slices.Equal(got, []Class{{"rose", 1}, {"tulip", 1}}) {
			t.Errorf("%s: %v, %v", archive, got, err)
		}
		if left, err := os.ReadDir(p.path(uploadsFolder)); err != nil || len(left) > 0 {
			t.Errorf("%s: left over: %v, %v", archive, left, err)
		}
	}
}
