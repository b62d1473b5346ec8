package check_test

import (
	"fmt"
	"image"
	"path/filepath"
	"slices"
	"testing"

	"pupil/coordinator/plan/check"
	"pupil/internal/base/random"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// noise writes so many tiny images in two classes, and returns their folder.
func noise(t *testing.T, images int) string {
	root, r := t.TempDir(), random.New(random.PurposeTest, 1)
	for i := range images {
		m := image.NewGray(image.Rect(0, 0, 8, 8))
		for k := range m.Pix {
			m.Pix[k] = uint8(r.IntN(256))
		}
		testfile.Write(t, filepath.Join(root, fmt.Sprintf("class%d/image_%07d.jpg", i%2, i)), testfile.JPEG(t, m, 90))
	}
	return root
}

// collect reads a folder as planning does.
func collect(t *testing.T, root string) (all *check.Collection, survey any) {
	parts, err := intake.OpenParts(t.Context(), root, source.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { parts.Close() })
	parts[0].Smaller(512)
	all = new(check.Collection)
	if survey, err = all.Add(t.Context(), parts[0], "", false, nil); err != nil {
		t.Fatal(err)
	}
	return all, survey
}

// TestMemory: what planning keeps of a million images leaves room for their review within a gigabyte.
func TestMemory(t *testing.T) {
	const images, thumbnail, most = 1500, 1024, 600 // A large collection keeps its thumbnails in a file.
	collect(t, noise(t, 4))                         // which fills the tables that stay
	root := noise(t, images)
	before := testlimit.Heap()
	all, survey := collect(t, root)
	if each := (testlimit.Heap()-before)/len(all.Images) - thumbnail - len(root); each > most || survey == nil {
		t.Errorf("%d bytes are kept for each image, want at most %d", each, most)
	}
}

// shown records what a meter is told.
type shown struct {
	done   []int
	total  int
	closed bool
}

func (s *shown) Set(done, total int) { s.done, s.total = append(s.done, done), total }
func (s *shown) Close()              { s.closed = true }

func TestReviewShowsProgress(t *testing.T) {
	const images = 200
	all, _ := collect(t, noise(t, images))
	var bar shown
	var name string
	_, err := all.Review(t.Context(), nil, 0, func(what, _ string) task.Progress {
		name = what
		return &bar
	})
	if err != nil {
		t.Fatal(err)
	}
	steps := slices.Compact(slices.Clone(bar.done))
	if name != "comparing pixels" || len(steps) < 5 || !slices.IsSorted(steps) || steps[len(steps)-1] != images || bar.total != images || !bar.closed {
		t.Errorf("%q went through %v of %d, and is closed: %t", name, steps, bar.total, bar.closed)
	}
}
