package preflight_test

import (
	"fmt"
	"image"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/preflight"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// folder makes one with n grey images of 32 x 32 in each class; without classes they have no labels.
func folder(t *testing.T, n int, classes ...string) string {
	t.Helper()
	root := t.TempDir()
	if len(classes) == 0 {
		classes = []string{"."}
	}
	for i, class := range classes {
		for j := range n {
			m := image.NewGray(image.Rect(0, 0, 32, 32))
			copy(m.Pix, []uint8{uint8(i*n + j), 255, 255})
			testfile.Write(t, filepath.Join(root, class, fmt.Sprint(j, ".png")), testfile.PNG(t, m))
		}
	}
	return root
}

func packed(t *testing.T, n int, classes ...string) string {
	t.Helper()
	return pack(t, folder(t, n, classes...))
}

// heavy packs images of more than a megabyte.
func heavy(t *testing.T) string {
	t.Helper()
	root := folder(t, 4, "cat", "dog")
	noise := image.NewGray(image.Rect(0, 0, 1200, 900))
	r := random.New(random.PurposeTest, 1)
	for i := range noise.Pix {
		noise.Pix[i] = uint8(r.IntN(256))
	}
	for i := range 8 {
		testfile.Write(t, filepath.Join(root, []string{"cat", "dog"}[i%2], fmt.Sprint(i/2, ".png")), testfile.PNG(t, noise))
	}
	return pack(t, root)
}

func pack(t *testing.T, root string) string {
	t.Helper()
	s, err := intake.OpenSource(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	place := t.TempDir()
	b := testbucket.Folder(t, place)
	if _, _, err := dataset.Import(t.Context(), b, s, dataset.ImportOptions{}); err != nil {
		t.Fatal(err)
	}
	return place
}

func TestFlatImages(t *testing.T) {
	root := t.TempDir()
	for i, class := range []string{"disc", "ring"} {
		drawing := image.NewNRGBA(image.Rect(0, 0, 32, 32))
		drawing.Pix[4*i+3] = 255
		testfile.Write(t, filepath.Join(root, class, "0.png"), testfile.PNG(t, drawing))
	}
	s, err := job.Decode(fmt.Appendf(nil, "name: a\ndataset: {train: %q}\nepochs: 1\n", "file://"+pack(t, root)), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	for background, want := range map[string]int{"": 1, "white": 0} {
		s.Views.Background = background
		if got := strings.Join(preflight.Check(t.Context(), s, true).Warnings, "\n"); strings.Count(got, "views.background") != want {
			t.Errorf("on %q: %s", background, got)
		}
	}
}

func TestCheck(t *testing.T) {
	good, plain := packed(t, 8, "cat", "dog"), packed(t, 16)
	both := t.TempDir()
	if err := os.Symlink(good, filepath.Join(both, "train")); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		overrides                []string
		missing, fault, warnings string // "": none
	}{
		"good":               {nil, "", "", ""},
		"nothing there":      {[]string{"dataset.train=" + filepath.Join(good, "x")}, "dataset.train: ", "", ""},
		"not packed":         {[]string{"dataset.train=" + folder(t, 3, "cat", "dog")}, "", "the 6 images in", ""},
		"several":            {[]string{"dataset.train=" + both}, "", "use the one in " + both + "/train", ""},
		"large batch":        {[]string{"batch=64"}, "", "batch: is 64, but dataset.train has only 16 images", ""},
		"no labels":          {[]string{"dataset.train=" + plain}, "", "has no labels", ""},
		"few outputs":        {[]string{"dataset.train=" + packed(t, 6, "cat", "dog", "fox"), "student.outputs=2"}, "", "student.outputs: is 2", ""},
		"large input":        {[]string{"student.size=224"}, "", "", "for no gain"},
		"pretrained weights": {[]string{"student.size=224", "student.init=mobilenet_v2"}, "", "", ""},
		"a class is missing": {[]string{"dataset.test=" + packed(t, 4, "cat")}, "", "", "has no images of dog"},
		"a class too many":   {[]string{"dataset.test=" + packed(t, 4, "cat", "dog", "fox")}, "", "", "never be predicted: fox"},
		"large images":       {[]string{"dataset.train=" + heavy(t)}, "", "", "data import --side 384"},
		"a store":            {[]string{"dataset.train=s3://nowhere/at-all"}, "", "", ""},
	} {
		overrides := append([]string{"dataset.train=" + good}, c.overrides...)
		s, err := job.Decode([]byte("name: x\ndataset: {train: x}\nstudent: {size: 32}\nbatch: 8\nlanes: 2\nsteps: 1\n"), "x.yaml", overrides)
		if err != nil {
			t.Fatal(err)
		}
		for _, at := range []*string{&s.Dataset.Train, &s.Dataset.Test} {
			if strings.HasPrefix(*at, "/") {
				*at = "file://" + *at
			}
		}
		f := preflight.Check(t.Context(), s, false)
		for what, x := range map[string]struct {
			got  []string
			want string
		}{"missing": {f.Missing, c.missing}, "faults": {f.Faults, c.fault}, "warnings": {f.Warnings, c.warnings}} {
			if said := strings.Join(x.got, "\n"); x.want == "" && said != "" || !strings.Contains(said, x.want) {
				t.Errorf("%s: %s are %q, want %q", name, what, said, x.want)
			}
		}
	}
}
