package weights

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"pupil/internal/tools/testmodel"
)

func TestCachedFileIsMappedOnce(t *testing.T) {
	path := filepath.Join(testmodel.Folder(t, "owlvit"), "model.safetensors")
	first, ok := mapTransformer(t.Context(), path, "sum", 1<<30)
	if err := os.Chtimes(path, time.Time{}, time.Now().Add(time.Hour)); err != nil || !ok {
		t.Fatal(ok, err)
	}
	if again, ok := mapTransformer(t.Context(), path, "sum", 1<<30); !ok || &again.data[0] != &first.data[0] {
		t.Error("the file is mapped a second time")
	}
}
