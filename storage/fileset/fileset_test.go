package fileset_test

import (
	"testing"

	"pupil/internal/tools/testdisk"
	"pupil/storage"
	"pupil/storage/fileset"
)

// TestFaults: an export over an older one never leaves new weights with old names.
func TestFaults(t *testing.T) {
	before := testdisk.State{"labels.txt": "old", "model/weights": "old"}
	after := testdisk.State{"labels.txt": "new", "model/weights": "new"}
	testdisk.Each(t, func(t *testing.T, x *testdisk.Trial) {
		x.Replaces(before, after, func() error {
			return fileset.Write(t.Context(), x.Bucket(), func(b storage.Bucket) error {
				for key, content := range after {
					if err := storage.WriteAll(t.Context(), b, key, []byte(content)); err != nil {
						return err
					}
				}
				return nil
			})
		})
	})
}
