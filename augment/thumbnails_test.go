package augment_test

import (
	"bytes"
	"path/filepath"
	"reflect"
	"testing"

	"pupil/augment"
	"pupil/internal/tools/testfile"
)

// Every kind of file gives the thumbnails of DecodeAtLeast, or its error. Rows are passed whole or not at all.
func TestThumbnails(t *testing.T) {
	files, _ := filepath.Glob("testdata/*")
	sides, once := []int{2, 8, 64, 1000}, 0
	for _, file := range files {
		data, rows := testfile.Read(t, file), []uint8(nil)
		all, passed, err := augment.Thumbnails(data, func(rgb []uint8) { rows = append(rows, rgb...) }, sides...)
		for i, side := range sides {
			if want, other := augment.DecodeAtLeast(data, 1, side); (err == nil) != (other == nil) || err == nil && !reflect.DeepEqual(all[i], want) {
				t.Errorf("%s differs at %d pixels: %v, %v", file, side, err, other)
			}
		}
		if !passed {
			if len(rows) > 0 {
				t.Errorf("%s: some rows were passed", file)
			}
			continue
		}
		once++
		turned, _ := filepath.Match("orientation-*", filepath.Base(file))
		if whole, err := augment.Decode(data, 3); err != nil || len(rows) != len(whole.Pix) || !turned && !bytes.Equal(rows, whole.Pix) {
			t.Errorf("%s: the rows are not those of Decode: %v", file, err)
		}
	}
	if once == 0 {
		t.Error("no file was read only once")
	}
}
