package gallery_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/tools/testbucket"
)

// crowd adds images of people from first to last to a gallery.
func crowd(t testing.TB, g *gallery.Gallery, first, last int) {
	t.Helper()
	for p := first; p < last; p++ {
		for i := range 2 {
			if added, err := g.Add(fmt.Sprintf("p%d", p), fmt.Sprintf("%d/%d.jpg", p, i), around(p, i, 0.1)); err != nil || !added {
				t.Fatal(added, err)
			}
		}
	}
}

func others() model.Features {
	f := model.Features{Width: 16}
	for i := range 50 {
		f.Values, f.Labels = append(f.Values, around(1_000_000+i, 0, 0.1)...), append(f.Labels, i%2-1)
	}
	return f
}

// again is a gallery as its file has it.
func again(t testing.TB, g *gallery.Gallery) *gallery.Gallery {
	t.Helper()
	data, err := g.Encode()
	if err != nil {
		t.Fatal(err)
	}
	read, err := gallery.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	if twice, err := read.Encode(); err != nil || !bytes.Equal(twice, data) {
		t.Error("it does not come back as it was")
	}
	return read
}

// A gallery whose file somebody cuts while it is used gives an error.
func TestLargeIsWrittenOver(t *testing.T) {
	if runtime.GOOS == "windows" { // which keeps others from it
		return
	}
	folder := t.TempDir()
	b := testbucket.Folder(t, folder)
	if err := gallery.Update(t.Context(), b, "g", "digest", 16, "me", func(g *gallery.Gallery) error {
		crowd(t, g, 0, 5000)
		g.Calibrate(0.01)
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	g, err := gallery.Load(t.Context(), b, "g", "digest")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(filepath.Join(folder, "g"), 0); err != nil {
		t.Fatal(err)
	}
	if _, err := g.Identify(around(1, 0, 0.1), 1); !errors.Is(err, gallery.ErrGallery) || !strings.Contains(err.Error(), "overwritten") {
		t.Errorf("got %v", err)
	}
}
