package source_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// opened returns the names of a place's images, sorted.
func opened(ctx context.Context, place string, classes []string) ([]string, error) {
	s, err := source.Open(ctx, place, source.Options{Classes: classes})
	if err != nil {
		return nil, err
	}
	for _, m := range s.Images {
		if m.Label >= len(s.Classes) {
			return nil, fmt.Errorf("the label %d has no class", m.Label)
		}
	}
	return slices.Sorted(slices.Values(imageNames(s, s.Images))), nil
}

func ExampleOpen() {
	folder, err := os.MkdirTemp("", "pictures-")
	if err != nil {
		fmt.Println(err)
	}
	defer os.RemoveAll(folder)
	for _, class := range []string{"cat", "dog"} {
		if err := os.CopyFS(filepath.Join(folder, class), fstest.MapFS{"1.pgm": {Data: []byte("P2 1 1 255 7")}}); err != nil {
			fmt.Println(err)
		}
	}
	s, err := source.Open(context.Background(), folder, source.Options{})
	if err != nil {
		fmt.Println(err)
	}
	for _, m := range s.Images {
		data, err := m.Read(context.Background())
		fmt.Println(s.Classes[m.Label], m.Name, len(data), err)
	}
	// Output:
	// cat 1.pgm 12 <nil>
	// dog 1.pgm 12 <nil>
}

func TestFolderWithoutClasses(t *testing.T) {
	root := t.TempDir()
	refused := func(what, want string, classes ...string) {
		t.Helper()
		if _, err := opened(t.Context(), root, classes); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", what, err, want)
		}
	}
	refused("an empty folder", "no images")
	for i := range 3 {
		testfile.Write(t, filepath.Join(root, fmt.Sprintf("%d.png", i)), grey(t, 1, 1))
	}
	if got, s := found(t, root); len(s.Classes) != 0 || !slices.Equal(got, []string{"0.png", "1.png", "2.png"}) {
		t.Errorf("images %q of classes %q", got, s.Classes)
	}
	refused("classes without folders", "not in class folders", "cat", "dog")
	testfile.Write(t, filepath.Join(root, "folder", "x.png"), grey(t, 1, 1))
	refused("images in folders and outside", "move one")
	for i := range 11 {
		testfile.Write(t, filepath.Join(root, "other", fmt.Sprintf("%d.png", i)), grey(t, 1, 1))
	}
	if got, s := found(t, root); len(got) != 12 || len(s.Refused) != 3 {
		t.Errorf("a few images outside: %q, without %v", got, s.Refused)
	}
}

func TestSourceErrors(t *testing.T) {
	root := t.TempDir()
	testfile.Write(t, filepath.Join(root, "x.txt"), []byte("nothing of any kind that is known"))
	testfile.Write(t, filepath.Join(root, "y", "x.tar.gz"), []byte("x"))
	testfile.Write(t, filepath.Join(root, "z", "x.doc"), []byte("x"))
	testfile.Write(t, filepath.Join(root, "x.png"), grey(t, 1, 1))
	for name, tt := range map[string]struct{ place, labels, want string }{
		"nothing there":  {root + "/none", "", "no such file"},
		"no images":      {root + "/z", "", "no images"},
		"no IDX":         {root + "/x.txt", "", "neither images nor an archive"},
		"not a tar file": {root + "/y/x.tar.gz", "", "not a tar file"},
		"one image":      {root + "/x.png", "", "give the folder"},
		"labels":         {root, root + "/x.txt", "names none of the images"},
		"a key":          {"s3://key:hunter2@bucket/x", "", "do not belong in a URL"},
	} {
		_, err := source.Open(t.Context(), tt.place, source.Options{Labels: tt.labels})
		if err == nil || !strings.Contains(err.Error(), tt.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want an error with %q", name, err, tt.want)
		}
	}
}
