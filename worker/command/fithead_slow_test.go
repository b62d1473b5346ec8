//go:build slow

package command

import (
	"os"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
)

func TestFitHeadGoesOnAfterAFullDisk(t *testing.T) {
	photos := upsAndDowns(t)
	for room := range 3 { // for so many of its files
		out := t.TempDir()
		end := disk.Inject(out, func(op, _ string) error {
			if there, _ := os.ReadDir(out); op == "write" && len(there) > room {
				return syscall.ENOSPC
			}
			return nil
		})
		_, _, err := perform(fitHeadCommand(), nil, teacher, photos, "--out", out)
		if end(); err == nil {
			t.Fatalf("no error with room for %d files", room)
		}
		fitInto(t, teacher, photos, out)
		classifiesAll(t, out, photos)
	}
}
