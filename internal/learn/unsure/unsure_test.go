package unsure_test

import (
	"context"
	"errors"
	"fmt"
	"image"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"pupil/augment"
	"pupil/internal/base/disk"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/unsure"
	"pupil/internal/tools/testfile"
)

var teacher = unsure.Identify("pin", augment.Config{Size: 224})

func picture(t testing.TB, number int) []byte {
	img := image.NewGray(image.Rect(0, 0, 8, 8))
	img.Pix[0] = byte(number)
	return testfile.PNG(t, img)
}

func features(number int) []float32 { return []float32{float32(number), 0.5} }

// keeper collects its warnings.
type keeper struct {
	*unsure.Keeper
	t        *testing.T
	warnings []string
}

func open(t *testing.T, folder string, limit int64) *keeper {
	t.Helper()
	k := &keeper{t: t}
	var err error
	if k.Keeper, err = unsure.Open(folder, limit, teacher, func(text string) { k.warnings = append(k.warnings, text) }); err != nil {
		t.Fatal(err)
	}
	return k
}

// keep keeps a range of pictures, and returns how many the keeper has added so far.
func (k *keeper) keep(from, to int) int {
	for number := from; number < to; number++ {
		k.Keep(picture(k.t, number), features(number))
	}
	added, _ := k.Counts()
	return added
}

// contents counts the files in a folder, the hidden ones too, and their bytes.
func contents(folder string) (files int, size int64) {
	_ = filepath.Walk(folder, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			files, size = files+1, size+info.Size()
		}
		return nil
	})
	return files, size
}

func TestKeepsEachImageOnce(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "new")
	first := open(t, folder, 1e6)
	if first.keep(0, 3); first.keep(0, 3) != 3 {
		t.Error("an image was kept twice")
	}
	sum := dataset.Sum(picture(t, 1))
	file, sorted := filepath.Join(folder, sum+".png"), filepath.Join(folder, "cat", sum+".png")
	if !slices.Equal(testfile.Read(t, file), picture(t, 1)) {
		t.Error("the image has other bytes")
	}
	testfile.Write(t, sorted, picture(t, 1))
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	second := open(t, folder, 1e6)
	second.keep(0, 4)
	if added, all := second.Counts(); added != 1 || all != 4 || second.warnings != nil {
		t.Errorf("after a restart, %d of %d images are new: %q", added, all, second.warnings)
	}
	if got := unsure.Features(folder, teacher, sum, 2); !slices.Equal(got, features(1)) {
		t.Errorf("the features are %v", got)
	}
}

func TestFeaturesAreOnlyTheTeachersOwn(t *testing.T) {
	folder, sum := t.TempDir(), dataset.Sum(picture(t, 1))
	open(t, folder, 1e6).keep(1, 2)
	if unsure.Features(folder, unsure.Identify("pin", augment.Config{Size: 112}), sum, 2) != nil || unsure.Features(folder, teacher, sum, 3) != nil {
		t.Error("the features count for another size or width")
	}
	if view := (augment.Config{}); unsure.Identify("", view, []float32{1}) == unsure.Identify("", view, []float32{2}) {
		t.Error("teachers without a pin are all the same")
	}
	file := filepath.Join(folder, ".pupil-features", string(teacher), sum+".npy")
	data := testfile.Read(t, file)
	if testfile.Write(t, file, data[:len(data)-1]); unsure.Features(folder, teacher, sum, 2) != nil {
		t.Error("a truncated file has features")
	}
}

func TestKeeperFollowsTheStudio(t *testing.T) {
	folder, other := t.TempDir(), t.TempDir()
	k := open(t, folder, 1e6)
	if k.keep(0, 2); unsure.Sorted(folder) != "" || unsure.Find(folder) != folder || unsure.Find(other) != "" {
		t.Error("a folder is mistaken for another kind")
	}
	if err := errors.Join(unsure.Arrange(folder), unsure.Arrange(other)); err != nil {
		t.Fatal(err)
	}
	k.keep(0, 3)
	if files, _ := contents(filepath.Join(folder, "pictures", "unlabelled")); files != 3 || unsure.Find(unsure.Sorted(folder)) != folder {
		t.Errorf("%d images are in %q", files, unsure.Sorted(folder))
	}
	if entries, err := os.ReadDir(other); len(entries) > 0 || err != nil {
		t.Errorf("another folder now has %v: %v", entries, err)
	}
}

func TestTwoKeepersShareAFolder(t *testing.T) {
	folder := t.TempDir()
	a, b := open(t, folder, 1e6), open(t, folder, 1e6)
	var both sync.WaitGroup
	both.Go(func() { a.keep(0, 10) })
	both.Go(func() { b.keep(0, 10) })
	both.Wait()
	if files, _ := contents(folder); a.keep(0, 0)+b.keep(0, 0) != 10 || files != 20 || a.warnings != nil || b.warnings != nil {
		t.Errorf("%d files; warnings %q and %q", files, a.warnings, b.warnings)
	}
}

func TestSizeIsBounded(t *testing.T) {
	const limit = 4000
	folder := t.TempDir()
	a, b := open(t, folder, limit), open(t, folder, limit)
	for number := 0; number < 60; number += 2 {
		a.keep(number, number+1)
		b.keep(number+1, number+2)
	}
	if _, size := contents(folder); size > limit || size < limit-300 || len(a.warnings) != 1 || !strings.Contains(a.warnings[0], "--keep-size") {
		t.Errorf("the folder has %d bytes; warnings %q", size, a.warnings)
	}
}

// TestFullDisk fails each operation of the disk in turn, and all that follow it apart from removals.
func TestFullDisk(t *testing.T) {
	for working := 0; ; working++ {
		folder, done := t.TempDir(), 0
		k := open(t, folder, 1e6)
		end := disk.Inject(folder, func(op, _ string) error {
			if done++; done > working && !strings.Contains(op, "remove") {
				return syscall.ENOSPC
			}
			return nil
		})
		added := k.keep(0, 2)
		end()
		if added == 2 {
			return
		}
		if files, _ := contents(folder); files != 2*added || len(k.warnings) != 1 {
			t.Errorf("after %d operations: %d files for %d images; warnings %q", working, files, added, k.warnings)
		}
		if k.keep(0, 2) != 2 {
			t.Errorf("after %d operations: nothing is kept once there is room again", working)
		}
	}
}

func TestOfferNeverWaits(t *testing.T) {
	k := open(t, t.TempDir(), 1e6)
	for number := range 100 {
		k.Offer(picture(t, number), features(number))
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if k.Run(ended); k.keep(0, 0) != 16 {
		t.Errorf("%d of the waiting images were kept", k.keep(0, 0))
	}
}

func TestOpenRefuses(t *testing.T) {
	for _, folder := range []string{"", "s3://bucket/kept", "unsure.go"} {
		if _, err := unsure.Open(folder, 1e6, teacher, nil); err == nil || !strings.Contains(err.Error(), "no local folder") {
			t.Errorf("%q: %v", folder, err)
		}
	}
}

func ExampleKeeper() {
	folder, _ := os.MkdirTemp("", "unsure-")
	defer os.RemoveAll(folder)
	pixel := []byte("P5 1 1 255 x")
	k, _ := unsure.Open(folder, 1e9, teacher, func(text string) { fmt.Println(text) })
	k.Keep(pixel, []float32{1, 2})
	fmt.Println(unsure.Features(folder, teacher, dataset.Sum(pixel), 2))
	// Output: [1 2]
}
