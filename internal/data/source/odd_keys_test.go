//go:build integration

package source_test

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
)

// TestOddKeys: an image whose key no dataset can have is reported, not passed over; so is a zip archive in a bucket a folder.
func TestOddKeys(t *testing.T) {
	teststore.SetEnvironment(t)
	server := teststore.Versity(t)
	root := t.TempDir()
	photo := testfile.Photograph(t)
	testfile.Write(t, filepath.Join(root, "photos", "cats", "1.jpg"), photo)
	testfile.Write(t, filepath.Join(root, "photos", "cats", `back\slash.jpg`), photo)
	testfile.Write(t, filepath.Join(root, "photos", "cats", `notes\x.txt`), photo)
	testfile.Write(t, filepath.Join(root, "more.zip"), zipped(t, entries{"more/cats/1.jpg", string(photo), "more/dogs/1.jpg", string(photo)}))
	address := server.Upload(t, root, "")
	place, parameters, _ := strings.Cut(address, "?")
	place = strings.TrimSuffix(place, "/")
	s := open(t, place+"/photos?"+parameters)
	if len(s.Images) != 1 || len(s.Refused) != 1 || !strings.Contains(s.Refused[0].Origin, `back\slash.jpg`) {
		t.Errorf("%d images, refused %v", len(s.Images), s.Refused)
	}
	got, _ := found(t, place+"/more.zip?"+parameters)
	if strings.Join(got, " ") != "cats/1.jpg dogs/1.jpg" {
		t.Errorf("a zip archive has %q", got)
	}
}
