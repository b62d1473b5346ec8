package weights

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A file is hashed once, and again when it changes.
func TestHashedFiles(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "weights"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var h hashedFiles
	for i, text := range []string{"old", "new"} {
		_, err := f.WriteAt([]byte(text), 0)
		if err := errors.Join(err, os.Chtimes(f.Name(), time.Time{}, time.Unix(1e9+int64(10*i), 0))); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if sum, err := h.sum(t.Context(), f); sum != fmt.Sprintf("%x", sha256.Sum256([]byte(text))) || len(h.list) != i+1 {
				t.Errorf("%s: %s after %d hashes: %v", text, sum, len(h.list), err)
			}
		}
	}
}
