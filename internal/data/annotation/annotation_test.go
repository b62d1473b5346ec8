package annotation_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"image"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
)

// files are contents by their paths.
type files map[string]string

func (f files) write(t *testing.T) string {
	root := filepath.Join(t.TempDir(), "set")
	for name, content := range f {
		testfile.Write(t, filepath.Join(root, name), []byte(content))
	}
	return root
}

// photo is a PNG of noise.
func photo(t *testing.T, width, height int) string {
	m := image.NewRGBA(image.Rect(0, 0, width, height))
	for i := range m.Pix {
		if m.Pix[i] = uint8(i * i * 2654435761 >> 13); i%4 == 3 {
			m.Pix[i] = 255
		}
	}
	return string(testfile.PNG(t, m))
}

// read opens a place as init does, and returns its classes and labels as text, and everything that was said. Boxes are in percent.
func read(t *testing.T, place string, o source.Options) (labels, said string) {
	t.Helper()
	parts, err := source.OpenParts(t.Context(), place, o)
	if other, ok := errors.AsType[*target.OtherError](err); ok {
		o.Task = other.Task
		parts, err = source.OpenParts(t.Context(), place, o)
	}
	if err != nil {
		return "error", filepath.ToSlash(err.Error())
	}
	all := []string{parts[0].Task + " " + strings.Join(parts[0].Classes, ",")}
	for _, s := range parts {
		defer s.Close()
		if !slices.Equal(s.Classes, parts[0].Classes) {
			t.Errorf("%s has the classes %q, but train %q", s.Split, s.Classes, parts[0].Classes)
		}
		for _, m := range s.Images {
			all = append(all, strings.TrimSpace(fmt.Sprint(s.Split, " ", filepath.Base(m.Name), " ", show(t, s.Task, m.Target))))
		}
		said += fmt.Sprintln(s.Layout, s.Notes, s.Refused, source.Unread(s.Others))
	}
	return strings.Join(all, "; "), filepath.ToSlash(said)
}

func show(t *testing.T, task, label string) string {
	t.Helper()
	if label == "" {
		return "?"
	}
	var words []string
	if task == target.Masks {
		m, err := target.DecodeMask(label)
		if err != nil {
			t.Fatal(err)
		}
		if m.Width > 8 {
			m = m.Resized(4, 2)
		}
		for row := range slices.Chunk(m.Pixels, m.Width) {
			words = append(words, strings.NewReplacer("255", "?", " ", "", "[", "", "]", "").Replace(fmt.Sprint(row)))
		}
		return strings.Join(words, "/")
	}
	o, err := target.DecodeObjects(label)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range o.Boxes {
		word := fmt.Sprintf("%s%.4g", b.Class, b.Box.Scaled(100, 100))
		if b.Crowd {
			word += "crowd"
		}
		if b.Point {
			word += "point"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

type example struct {
	files      files
	options    source.Options
	want, says string
}

func check(t *testing.T, examples map[string]example) {
	for name, e := range examples {
		root := e.files.write(t)
		if e.options.Labels != "" && e.options.Labels != source.None {
			e.options.Labels, root = filepath.Join(root, e.options.Labels), filepath.Join(root, "in")
		}
		if got, said := read(t, root, e.options); got != e.want || !strings.Contains(said, e.says) {
			t.Errorf("%s:\n got %s\nwant %s\nsaid %s\nwant %s", name, got, e.want, said, e.says)
		}
	}
}

var (
	asMasks = source.Options{Task: target.Masks}
	asBoxes = source.Options{Task: target.Boxes}
)

const (
	left  = "0 0.25 0.5 0.5 1\n"
	right = "1 0.75 0.5 0.5 1\n"
)

func TestLayouts(t *testing.T) {
	p, m := photo(t, 4, 2), grey(t, "0011/0011")
	const split = "boxes a,b; train 1.png a[0 0 50 100]; val 1.png b[50 0 100 100]"
	check(t, map[string]example{
		"empty, missing and stray labels": {
			files: files{"images/1.png": p, "images/2.png": p, "images/3.png": p, "labels/1.txt": left, "labels/2.txt": "", "labels/4.txt": left, "labels/classes.txt": "a\n"},
			want:  "boxes a; 1.png a[0 0 50 100]; 2.png; 3.png ?", says: "1 label has no image",
		},
		"Roboflow": {files: files{
			"train/images/1.png": p, "train/labels/1.txt": left, "valid/images/1.png": p, "valid/labels/1.txt": right, "data.yaml": "nc: 2\nnames: ['a', 'b']\n",
		}, want: split},
		"splits inside": {files: files{
			"images/train/1.png": p, "labels/train/1.txt": left, "images/val/1.png": p, "labels/val/1.txt": right, "pets.yaml": "names:\n  0: a\n  1: b\n",
		}, want: split},
		"a list for each split": {files: files{
			"train/1.png": p, "train/1.txt": left, "train/classes.txt": "a\nb", "val/1.png": p, "val/1.txt": "0" + right[1:], "val/classes.txt": "b\na",
		}, want: split},
		"Darknet": {
			files: files{"obj/1.png": p, "obj/1.txt": left, "obj/2.png": p, "obj/2.txt": left, "obj.names": "a", "train.txt": "data/obj/1.png", "valid.txt": "data/obj/2.png"},
			want:  "boxes a; train 1.png a[0 0 50 100]; val 2.png a[0 0 50 100]",
		},
		"a folder of labels": {
			files: files{"in/1.png": p, "out/1.txt": right, "out/classes.txt": "a\nb"}, options: source.Options{Labels: "out"}, want: "boxes a,b; 1.png b[50 0 100 100]",
		},
		"a folder of masks": {
			files: files{"in/1.png": p, "out/1.png": m, "out/classes.txt": "a\nb"}, options: source.Options{Labels: "out"}, want: "masks a,b; 1.png 0011/0011",
		},
		"masks among the images": {
			files: files{"in/1.png": p, "in/out/1.png": m}, options: source.Options{Labels: "in/out", Task: target.Masks}, want: "masks background,object; 1.png 0011/0011",
		},
		"labels of other images": {
			files: files{"in/1.png": p, "out/2.txt": left}, options: source.Options{Labels: "out", Task: target.Boxes}, want: "error", says: "out/2.txt",
		},
		"masks beside":          {files: files{"1.png": p, "1_mask.png": m, "2.png": p}, want: "masks background,object; 1.png 0011/0011; 2.png ?"},
		"masks are no images":   {files: files{"images/1.png": p, "masks/1.png": m, "masks/2.png": m}, options: source.Options{Labels: source.None}, want: " ; 1.png ?"},
		"nor when all are read": {files: files{"1.png": p, "1_mask.png": m}, options: source.Options{All: true}, want: " ; 1.png ?", says: "1 mask is not read as an image"},
		"a class called mask":   {files: files{"mask/1.png": m, "no_mask/1.png": m}, want: " mask,no_mask; 1.png ?; 1.png ?"},
		"a photo of a mask":     {files: files{"1.png": p, "1_mask.png": photo(t, 40, 40)}, options: source.Options{Labels: source.None}, want: " ; 1.png ?; 1_mask.png ?"},
		"no labels":             {files: files{"cat/1.png": p, "dog/2.png": p, "cat/1.txt": "a caption"}, options: asBoxes, want: "boxes ; 1.png ?; 2.png ?"},
		"boxes for masks":       {files: files{"1.png": p, "1.txt": left}, options: asMasks, want: "error", says: "use --task boxes"},
		"masks for boxes":       {files: files{"1.png": p, "1_mask.png": m}, options: asBoxes, want: "error", says: "use --task masks"},
		"the same to predict":   {files: files{"1.png": p, "1_mask.png": m}, options: source.Options{Task: target.Boxes, All: true}, want: "boxes ; 1.png ?"},
		"given names":           {files: files{"1.png": p, "1.txt": right}, options: source.Options{Classes: []string{"x", "y"}}, want: "boxes x,y; 1.png y[50 0 100 100]"},
	})
}

func TestListAboveASplit(t *testing.T) {
	root := files{"train/images/1.png": photo(t, 4, 2), "train/labels/1.txt": left, "data.yaml": "names: [a]"}.write(t)
	if got, said := read(t, filepath.Join(root, "train"), source.Options{}); got != "boxes a; 1.png a[0 0 50 100]" {
		t.Errorf("%s, and says %s", got, said)
	}
}

func TestArchives(t *testing.T) {
	p := photo(t, 4, 2)
	for _, f := range []files{
		{"x/images/1.png": p, "x/masks/1.png": grey(t, "0012/0012"), "x/classes.txt": "a\nb\nc"},
		{"1.png": p, "1_mask.png": grey(t, "0011/0011")},
		{"1.png": p, "1.txt": left, "2.png": p, "2.txt": left, "classes.txt": "a"},
	} {
		root := f.write(t)
		var zipped, tarred bytes.Buffer
		z, r := zip.NewWriter(&zipped), tar.NewWriter(&tarred)
		if err := errors.Join(z.AddFS(os.DirFS(root)), z.Close(), r.AddFS(os.DirFS(root)), r.Close()); err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, root+".zip", zipped.Bytes())
		testfile.Write(t, root+".tar.gz", testfile.Gzip(t, tarred.Bytes()))
		want, _ := read(t, root, source.Options{})
		for _, archive := range []string{root + ".zip", root + ".tar.gz"} {
			if got, said := read(t, archive, source.Options{}); got != want || strings.HasSuffix(got, "?") || got == "error" {
				t.Errorf("%s: %s, and says %s; want %s", filepath.Base(archive), got, said, want)
			}
		}
	}
}
