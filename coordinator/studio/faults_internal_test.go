package studio

import (
	"archive/zip"
	"bytes"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// faulty calls try with a project that has some files, for each file operation that can fail.
func faulty(t *testing.T, files testdisk.State, try func(t *testing.T, x *testdisk.Trial, p *Project)) {
	t.Helper()
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		p, err := OpenProject(x.Folder)
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		x.Set(files)
		try(t, x, p)
	})
}

// stored are the contents of all images, also of those that were removed, sorted.
func stored(t *testing.T, p *Project) (all []string) {
	t.Helper()
	for _, folder := range []string{p.path(imagesFolder), p.path(removedFolder)} {
		for _, name := range testdisk.Files(folder) {
			all = append(all, string(testfile.Read(t, filepath.Join(folder, name))))
		}
	}
	slices.Sort(all)
	return all
}

// bring sends what is missing of a file, as the page does, and unpacks archives.
func bring(t *testing.T, p *Project, u Upload, data []byte) error {
	a, err := p.Arrived(u)
	if err == nil && !a.Done {
		_, err = p.Receive(u, a.Have, bytes.NewReader(data[a.Have:]))
	}
	if err != nil {
		return err
	}
	waiting, err := p.waiting()
	for _, folder := range waiting {
		var last Unpacking
		if err := p.unpack(t.Context(), folder, func(u Unpacking) { last = u }); err != nil {
			return err
		}
		if last.Error != "" {
			return errors.New(last.Error)
		}
	}
	return err
}

// TestFaultsInUploads: an image is there whole or not at all, and once after it is brought again.
func TestFaultsInUploads(t *testing.T) {
	image := drawn(t, 1)
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	f, err := z.Create("rose/1.png")
	if err == nil {
		_, err = f.Write(image)
	}
	if err = errors.Join(err, z.Close()); err != nil {
		t.Fatal(err)
	}
	want := []string{string(image)}
	for name, data := range map[string][]byte{"1.png": image, "photos.zip": archive.Bytes()} {
		u := describe(t, "rose", name, data)
		faulty(t, nil, func(t *testing.T, x *testdisk.Trial, p *Project) {
			done := x.Do(func() error { return bring(t, p, u, data) })
			if got := stored(t, p); !slices.Equal(got, want) && (done || len(got) > 0) {
				t.Errorf("of %s there is %q", name, got)
			}
			if err := bring(t, p, u, data); err != nil || !slices.Equal(stored(t, p), want) {
				t.Errorf("of %s, brought again, there is %q; error %v", name, stored(t, p), err)
			}
		})
	}
}

// TestFaultsInClasses: no image is lost or doubled.
func TestFaultsInClasses(t *testing.T) {
	files := testdisk.State{imagesFolder + "/rose/1.png": "a", imagesFolder + "/rose/2.png": "b", imagesFolder + "/tulip/1.png": "c"}
	for _, to := range []string{"aster", "tulip", ""} {
		faulty(t, files, func(t *testing.T, x *testdisk.Trial, p *Project) {
			x.Do(func() error {
				if to == "" {
					return p.RemoveClass("rose")
				}
				_, err := p.RenameClass("rose", to)
				return err
			})
			if got := stored(t, p); !slices.Equal(got, slices.Sorted(maps.Values(files))) {
				t.Errorf("after rose became %q the images are %q", to, got)
			}
		})
	}
}

func TestFaultsInChoices(t *testing.T) {
	faulty(t, testdisk.State{choicesFile: `{"minutes": 1}`}, func(t *testing.T, x *testdisk.Trial, p *Project) {
		done := x.Do(func() error { return p.choose(func(c *Choices) { c.Minutes = 2 }) })
		if c, err := p.Choices(); err != nil || c.Minutes != 2 && (done || c.Minutes != 1) {
			t.Errorf("%+v, error %v", c, err)
		}
	})
}

// TestFaultsInRemovingATraining: one that counts as finished has all its files.
func TestFaultsInRemovingATraining(t *testing.T) {
	files := testdisk.State{"training-1/" + answersFile: "", "training-1/" + requestFile: "", "training-1/run/student/config.json": "", "training-2/" + answersFile: ""}
	faulty(t, files, func(t *testing.T, x *testdisk.Trial, p *Project) {
		done := x.Do(func() error { return p.remove(1) })
		if left := testdisk.Files(p.training(1)); p.finished(1) && len(left) < 3 || done && len(left) > 0 {
			t.Errorf("%q is left", left)
		}
	})
}

// TestLeftOver: what is loose goes when a project is opened, and not while an upload or an export may use it.
func TestLeftOver(t *testing.T) {
	p := openTest(t)
	testfile.Write(t, p.path(uploadsFolder, "export"+looseEnding, "student.onnx"), nil)
	if _, err := p.waiting(); err != nil || len(testdisk.Files(p.path(uploadsFolder))) != 1 {
		t.Errorf("it has gone too early, error %v", err)
	}
	p.Close()
	p, err := OpenProject(p.Folder)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if left := testdisk.Files(p.path(uploadsFolder)); len(left) > 0 {
		t.Errorf("%q is left", left)
	}
}
