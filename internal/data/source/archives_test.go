package source_test

import (
	"archive/tar"
	pkzip "archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/mem"
)

// entries are the files of an archive, in their order: name, content, name, content.
type entries []string

func tarred(t testing.TB, files entries) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		if err := w.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: files[i], Size: int64(len(files[i+1])), Mode: 0o644}); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(w, files[i+1]); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func zipped(t testing.TB, files entries) []byte {
	t.Helper()
	var b bytes.Buffer
	w := pkzip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		f, err := w.Create(files[i])
		if err == nil {
			_, err = io.WriteString(f, files[i+1])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// compressed is data in a kind of compression.
func compressed(t testing.TB, data []byte, open func(io.Writer) (io.WriteCloser, error)) []byte {
	t.Helper()
	var b bytes.Buffer
	w, err := open(&b)
	if err == nil {
		_, err = w.Write(data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestArchives: images come in as people pack them, whatever the archive is called.
func TestArchives(t *testing.T) {
	a, b := string(grey(t, 3, 1)), string(grey(t, 4, 2))
	photos := entries{"photos/cat/1.png", a, "photos/cat/2", b, "photos/dog/1.png", b, "photos/notes.txt", "x", "__MACOSX/photos/cat/._1.png", "x"}
	want := []string{"cat/1.png", "cat/2", "dog/1.png"}
	plain := tarred(t, photos)
	for name, data := range map[string][]byte{
		"download": zipped(t, photos), "photos.ZIP": zipped(t, photos), "photos.tar": plain, "tar": plain,
		"photos.tar.gz":  compressed(t, plain, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }),
		"photos.tar.xz":  compressed(t, plain, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }),
		"photos.tar.zst": compressed(t, plain, func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) }),
	} {
		place := filepath.Join(t.TempDir(), name)
		testfile.Write(t, place, data)
		got, s := found(t, place)
		if !slices.Equal(got, want) || !maps.Equal(s.Others, map[string]int{".txt": 1}) {
			t.Errorf("%s: %q, others %v; want %q", name, got, s.Others, want)
		}
	}
}

// TestSplitsInZip: train and test of an archive are datasets of their own, as those of a folder.
func TestSplitsInZip(t *testing.T) {
	a := string(grey(t, 3, 1))
	place := filepath.Join(t.TempDir(), "set.zip")
	testfile.Write(t, place, zipped(t, entries{"set/train/cat/1.png", a, "set/train/dog/2.png", a, "set/test/cat/3.png", a}))
	splits, err := source.Splits(t.Context(), place)
	if err != nil || len(splits) != 2 {
		t.Fatalf("splits %v, %v", splits, err)
	}
	for i, want := range [][]string{{"cat/1.png", "dog/2.png"}, {"cat/3.png"}} {
		if got, _ := found(t, splits[i].Place); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", splits[i].Name, got, want)
		}
	}
}

// TestTarFilesAreClasses: ImageNet is a tar file of tar files whose names are the classes; a folder of these is the same.
func TestTarFilesAreClasses(t *testing.T) {
	a, b := string(grey(t, 3, 1)), string(grey(t, 4, 2))
	cats, dogs := tarred(t, entries{"1.png", a, "2.png", b}), tarred(t, entries{"1.png", b})
	want := []string{"n02085620/1.png", "n02085620/2.png", "n02085782/1.png"}

	root := t.TempDir()
	testfile.Write(t, filepath.Join(root, "one", "train.tar"), tarred(t, entries{"n02085620.tar", string(cats), "n02085782.tar", string(dogs)}))
	testfile.Write(t, filepath.Join(root, "several", "n02085620.tar"), cats)
	testfile.Write(t, filepath.Join(root, "several", "n02085782.tar.gz"), compressed(t, dogs, func(w io.Writer) (io.WriteCloser, error) {
		return gzip.NewWriter(w), nil
	}))
	for _, place := range []string{"one/train.tar", "several"} {
		if got, _ := found(t, filepath.Join(root, place)); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", place, got, want)
		}
	}
	testfile.Write(t, filepath.Join(root, "shards", "part-0.tar"), cats)
	testfile.Write(t, filepath.Join(root, "shards", "part-1.tar"), dogs)
	if got, s := found(t, filepath.Join(root, "shards")); len(s.Classes) > 0 || !slices.Equal(got, []string{"part-0/1.png", "part-0/2.png", "part-1/1.png"}) {
		t.Errorf("shards: classes %q, images %q", s.Classes, got)
	}
}

// TestMembersOfSamples: what belongs to an image of WebDataset, by its name.
func TestMembersOfSamples(t *testing.T) {
	a := string(grey(t, 3, 1))
	for name, tt := range map[string]struct {
		files entries
		want  string
	}{
		"dots of one's own": {entries{"24.05.01-a.png", a, "24.05.01-a.cls", "0", "24.05.01-b.png", a, "24.05.01-b.cls", "1"}, "0/24.05.01-a.png 1/24.05.01-b.png"},
		"a version":         {entries{"img.v1.png", a, "img.cls", "cat"}, "cat/img.v1.png"},
		"a named member":    {entries{"0.png", a, "0.label.cls", "cat"}, "cat/0.png"},
		"byte-order marks":  {entries{"0.png", a, "0.cls", "\xef\xbb\xbfcat\r\n", "1.png", a, "1.cls", "cat"}, "cat/0.png cat/1.png"},
		"a mask":            {entries{"0.png", a, "0.seg.png", a, "0.cls", "cat"}, "cat/0.png"},
		".cls.txt":          {entries{"0.png", a, "0.cls.txt", "cat"}, "cat/0.png"},
		".class":            {entries{"0.png", a, "0.class", "cat"}, "cat/0.png"},
		"JSON":              {entries{"0.png", a, "0.json", `{"width": 3, "label": 1}`, "1.png", a, "1.json", `{"label": 1}`}, "1/0.png 1/1.png"},
		"text":              {entries{"0.png", a, "0.txt", "cat", "1.png", a, "1.txt", "cat"}, "cat/0.png cat/1.png"},
		"captions":          {entries{"0.png", a, "0.txt", "a cat sleeps", "1.png", a, "1.txt", "a dog barks"}, "0.png 1.png"},
		"boxes":             {entries{"cat/0.png", a, "cat/0.txt", "0 1 1", "dog/1.png", a, "dog/1.txt", "0 1 1"}, "cat/0.png dog/1.png"},
	} {
		place := filepath.Join(t.TempDir(), "wds.tar")
		testfile.Write(t, place, tarred(t, tt.files))
		if got, _ := found(t, place); strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

// TestNamesOfOldArchives checks that names in an old encoding are neither guessed nor merged.
func TestNamesOfOldArchives(t *testing.T) {
	photo := string(grey(t, 3, 1))
	files := entries{"caf\xe8/1.png", photo, "caf\xe9/1.png", photo}
	for name, data := range map[string][]byte{"old.zip": zipped(t, files), "old.tar": tarred(t, files)} {
		place := filepath.Join(t.TempDir(), name)
		testfile.Write(t, place, data)
		got, s := found(t, place)
		if !slices.Equal(got, []string{"caf\ufffdE8/1.png", "caf\ufffdE9/1.png"}) || !strings.Contains(strings.Join(s.Notes, "\n"), "not UTF-8") {
			t.Errorf("%s: %q, notes %q", name, got, s.Notes)
		}
	}
	place := filepath.Join(t.TempDir(), "classes.tar")
	testfile.Write(t, place, tarred(t, entries{"1.png", photo, "1.cls", "\xa3\xf3d\x9f\r\n", "2.png", photo, "2.cls", "Gda\xf1sk\r\n"}))
	if _, err := source.Open(t.Context(), place, source.Options{}); err == nil || !strings.Contains(err.Error(), "--label-encoding") {
		t.Errorf("classes in an unknown encoding: %v", err)
	}
	s, err := source.Open(t.Context(), place, source.Options{Columns: labelfile.Columns{Encoding: "windows-1250"}})
	if err != nil || !slices.Equal(s.Classes, []string{"Gdańsk", "Łódź"}) {
		t.Errorf("their encoding is named: %+v, %v", s, err)
	}
}

func TestTarFiles(t *testing.T) {
	img := func(i int) string { return string(grey(t, i+1, uint8(i))) }
	for name, tt := range map[string]struct {
		tars    map[string][]byte
		classes []string
		want    []string // images, or an error
	}{
		"numbers": {
			map[string][]byte{"a.tar": tarred(t, entries{"0.jpg", img(0), "0.cls", "1\n", "1.cls", "0", "1.png", img(1), "1.json", "{}"})},
			nil,
			[]string{"0/1.png", "1/0.jpg"},
		},
		"numbers with names": {
			map[string][]byte{"a.tar": tarred(t, entries{"x/0.jpg", img(0), "x/0.cls", "1"})},
			[]string{"cat", "dog"},
			[]string{"dog/x/0.jpg"},
		},
		"names":           {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0), "0.cls", "dog", "1.cls", "cat", "1.png", img(1)})}, nil, []string{"cat/1.png", "dog/0.png"}},
		"several":         {map[string][]byte{"b.tar": tarred(t, entries{"0.png", img(1)}), "a.TAR": tarred(t, entries{"./0.png", img(0)})}, nil, []string{"a/0.png", "b/0.png"}},
		"folders":         {map[string][]byte{"a.tar": tarred(t, entries{"cat/0.png", img(0), "dog/0.png", img(1)})}, nil, []string{"cat/0.png", "dog/0.png"}},
		"no labels":       {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0), "1.png", img(1)})}, nil, []string{"0.png", "1.png"}},
		"class too large": {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0), "0.cls", "2"})}, []string{"cat", "dog"}, []string{"label 2"}},
		"unknown name":    {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0), "0.cls", "cow"})}, []string{"cat", "dog"}, []string{`"cow"`}},
		"missing class":   {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0), "0.cls", "1", "1.png", img(1)})}, nil, []string{"1.png has no .cls"}},
		"no images":       {map[string][]byte{"a.tar": tarred(t, entries{"0.txt", "x"})}, nil, []string{"no images"}},
		"cut off":         {map[string][]byte{"a.tar": tarred(t, entries{"0.png", img(0)})[:540]}, nil, []string{"truncated"}},
		"no tar":          {map[string][]byte{"a.tar": bytes.Repeat([]byte("x"), 2000)}, nil, []string{"not a tar file"}},
	} {
		root := t.TempDir()
		place := root
		for file_, data := range tt.tars {
			testfile.Write(t, filepath.Join(root, file_), data)
			if len(tt.tars) == 1 {
				place = filepath.Join(root, file_) // the file itself
			}
		}
		got, err := opened(t.Context(), place, tt.classes)
		if strings.Contains(tt.want[0], "/") || strings.HasPrefix(tt.want[0], "0.png") {
			if err != nil || !slices.Equal(got, tt.want) {
				t.Errorf("%s: images %q, %v; want %q", name, got, err, tt.want)
			}
		} else if err == nil || !strings.Contains(err.Error(), tt.want[0]) {
			t.Errorf("%s: %v, want an error with %q", name, err, tt.want[0])
		}
	}
}

// TestMountedPlace: a worker reads images in a coordinator's folder that it does not share.
func TestMountedPlace(t *testing.T) {
	b, photo := mem.New(), string(testfile.Photograph(t))
	files := entries{"cats/1.jpg", photo, "dogs/1.jpg", photo}
	err := storage.WriteAll(t.Context(), b, "more.zip", zipped(t, files))
	for i := 0; i < len(files); i += 2 {
		err = errors.Join(err, storage.WriteAll(t.Context(), b, "photos/"+files[i], []byte(photo)))
	}
	if err != nil {
		t.Fatal(err)
	}
	location.Mount("file:///another/machine", b)
	for _, place := range []string{"more.zip", "photos"} {
		if got, _ := found(t, "file:///another/machine/"+place); strings.Join(got, " ") != "cats/1.jpg dogs/1.jpg" {
			t.Errorf("%s has %q", place, got)
		}
	}
}

// failing is a store that can go down.
type failing struct {
	storage.Bucket
	down bool
}

func (f *failing) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	if f.down {
		return nil, storage.ErrUnavailable
	}
	return f.Bucket.Get(ctx, key, offset, length)
}

// TestZipInStore: a worker lists an archive for its first shard, and reads it for later ones. A store's failure is not the fault of an image.
func TestZipInStore(t *testing.T) {
	store := &failing{Bucket: mem.New()}
	if err := storage.WriteAll(t.Context(), store, "photos.zip", zipped(t, entries{"1.jpg", string(testfile.Photograph(t))})); err != nil {
		t.Fatal(err)
	}
	location.Mount("file:///a/store", store)
	first, cancel := context.WithCancel(t.Context())
	s, err := source.Open(first, "file:///a/store/photos.zip", source.Options{})
	if cancel(); err != nil {
		t.Fatal(err)
	}
	read(t, s.Images[0])
	if _, err := s.Images[0].Read(first); !errors.Is(err, context.Canceled) || errors.Is(err, imagefile.ErrImage) {
		t.Errorf("cancelled: %v", err)
	}
	store.down = true
	if _, err := s.Images[0].Read(t.Context()); !errors.Is(err, storage.ErrUnavailable) || errors.Is(err, imagefile.ErrImage) {
		t.Errorf("while the store is down: %v", err)
	}
}
