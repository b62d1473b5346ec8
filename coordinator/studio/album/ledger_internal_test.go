package album

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testfile"
)

// keysOf opens a ledger, appends records with some keys, and returns the keys that it had before.
func keysOf(t *testing.T, path string, more ...uint64) (keys []uint64) {
	t.Helper()
	l, err := openLedger(path, func(key uint64, value []byte) {
		if keys = append(keys, key); !bytes.Equal(value, bytes.Repeat([]byte{7}, int(key))) {
			t.Errorf("record %d is %v", key, value)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()
	for _, key := range more {
		if err := l.append(key, bytes.Repeat([]byte{7}, int(key))); err != nil {
			t.Fatal(err)
		}
	}
	return keys
}

// Wherever a ledger is cut off or changed, it gives the records before that place, and takes new ones.
func TestDamagedLedger(t *testing.T) {
	path, written := filepath.Join(t.TempDir(), "cache", "ledger"), []uint64{3, 0, 5}
	keysOf(t, path, written...)
	whole := testfile.Read(t, path)
	for at := range whole {
		changed := slices.Clone(whole)
		changed[at] ^= 0x41
		for _, data := range [][]byte{whole[:at], changed} {
			if err := os.WriteFile(path, data, 0o644); err != nil {
				t.Fatal(err)
			}
			left := keysOf(t, path, 9)
			if len(left) == len(written) || !slices.Equal(left, written[:len(left)]) || !slices.Equal(keysOf(t, path), append(left, 9)) {
				t.Fatalf("damaged at byte %d it has %v, and then %v", at, left, keysOf(t, path))
			}
		}
	}
}
