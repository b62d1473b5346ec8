package disk

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestLeftovers(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	folder, old := t.TempDir(), time.Now().Add(-48*time.Hour)
	alive, remove, err := WorkFolder(folder)
	must(err)
	defer remove()
	must(os.Chtimes(alive, old, old))
	killed := newClaim(folder)
	must(os.Mkdir(killed.prefix+"work", 0o700))
	must(killed.lock.Close())
	stays := map[string]bool{alive: true, killed.prefix + "work": false, killed.prefix + "lock": false}
	for name, c := range map[string]struct {
		changed time.Time
		stays   bool
	}{
		"00000000-AAAAAAAAAA-lock":   {time.Now(), true}, // another machine's
		"00000000-BBBBBBBBBB-lock":   {old, false},
		"ABCDEFGHIJKLMNOPQRSTUVWXYZ": {old, false},
		"notes":                      {old, true},
	} {
		path := filepath.Join(folder, TemporaryPrefix+name)
		must(os.WriteFile(path, nil, 0o600))
		must(os.Chtimes(path, c.changed, c.changed))
		stays[path] = c.stays
	}
	swept.Delete(folder) // as in a new process
	must(Write(filepath.Join(folder, "out"), 0o600, func(io.Writer) error {
		if abandoned, _ := Leftovers(folder); len(abandoned) > 0 {
			t.Errorf("abandoned during a write: %q", abandoned)
		}
		return nil
	}))
	for path, want := range stays {
		if _, err := os.Stat(path); (err == nil) != want {
			t.Errorf("%s should stay: %t; error %v", path, want, err)
		}
	}
}
