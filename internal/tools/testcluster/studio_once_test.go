//go:build browser

package testcluster_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

// TestStudioActsOnce drops folders that are no classes and folders that are, drops them again, clicks twice, and undoes from two tabs.
func TestStudioActsOnce(t *testing.T) {
	t.Parallel()
	root, seed := t.TempDir(), uint64(0)
	for _, f := range []struct {
		folder string
		images int
	}{{"zipped/holiday", 4}, {"march", 4}, {"classes/across", 6}, {"classes/down", 6}, {"photos", 200}} {
		for n := range f.images {
			seed++
			stripes(t, filepath.Join(root, f.folder, fmt.Sprint(seed, ".png")), f.folder == "classes/down" || f.folder == "photos" && n%2 == 0, seed)
		}
	}
	testfile.Write(t, filepath.Join(root, "march", "expenses.csv"), []byte("day,euros\n1,20\n2,35\n"))
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	if err := errors.Join(w.AddFS(os.DirFS(filepath.Join(root, "zipped"))), w.Close()); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(root, "holiday.zip"), archive.Bytes())

	page := startBrowser(t)
	_, url := startStudio(t, t.TempDir(), "--teacher", testmodel.Folder(t, "dinov2"), "--reader", "none")
	values := map[string]any{"step": "once", "url": url}
	for key, name := range map[string]string{"zip": "holiday.zip", "tabled": "march", "classes": "classes", "loose": "photos"} {
		values[key] = filepath.Join(root, name)
	}
	page.step(values, new(any))
	page.close()
}
