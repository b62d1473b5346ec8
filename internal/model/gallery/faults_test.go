package gallery_test

import (
	"bytes"
	"path/filepath"
	"testing"

	"pupil/internal/model/gallery"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
)

// TestFaults: a gallery is the old or the new one, and its lock goes where it can.
func TestFaults(t *testing.T) {
	before, err := filled(t, 2, 1, 0).Encode()
	if err != nil {
		t.Fatal(err)
	}
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		x.Set(testdisk.State{"g": string(before)})
		after := before
		done := x.Do(func() error {
			return gallery.Edit(t.Context(), x.Bucket(), "g", "me", func(g *gallery.Gallery) (err error) {
				*g = *filled(t, 3, 1, 0)
				after, err = g.Encode()
				return err
			})
		})
		now := testfile.Read(t, filepath.Join(x.Folder, "g"))
		if !bytes.Equal(now, after) && (done || !bytes.Equal(now, before)) {
			t.Error("the gallery is neither the old nor the new one")
		}
		if x.Dies || x.Fault() == "remove g.lock" {
			return
		}
		if err := gallery.Edit(t.Context(), x.Bucket(), "g", "another", func(*gallery.Gallery) error { return nil }); err != nil {
			t.Error(err)
		}
	})
}
