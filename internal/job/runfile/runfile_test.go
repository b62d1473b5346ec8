package runfile_test

import (
	"errors"
	"strings"
	"testing"

	"pupil/internal/job/runfile"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/mem"
)

func TestOnlyWhatDeleteKnowsCanBeWritten(t *testing.T) {
	run := runfile.Guard(mem.New())
	for key, want := range map[string]error{
		"exemplars/train/shard-00000.tar": nil,
		"student/confidence.json":         nil,
		"exemplars/train/holiday.jpg":     storage.ErrKey,
		"student/notes.txt":               storage.ErrKey,
		"thumbnails.png":                  storage.ErrKey,
	} {
		if put, created := storage.WriteAll(t.Context(), run, key, nil), storage.Create(t.Context(), run, key, nil); !errors.Is(put, want) || !errors.Is(created, want) {
			t.Errorf("%s: %v and %v, want %v", key, put, created, want)
		}
	}
	for _, key := range wire.Results() {
		if !strings.HasSuffix(key, "/") && !runfile.Is(key) {
			t.Errorf("%s is downloaded, and not deleted", key)
		}
	}
}
