package shipping_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/job/shipping"
	"pupil/internal/tools/testfile"
)

// line returns a folder with the models one and two, each of which has its name in a file.
func line(t *testing.T) string {
	folder := filepath.Join(t.TempDir(), "line")
	for _, model := range []string{"one", "two"} {
		testfile.Write(t, filepath.Join(folder, model, "name"), []byte(model))
	}
	return folder
}

func TestShipAndGoBack(t *testing.T) {
	folder := line(t)
	live := filepath.Join(folder, "live")
	for _, step := range []struct {
		from, model, previous string
		changed               bool
	}{
		{"one", "one", "", true},
		{"two", "two", "one", true},
		{"two", "two", "one", false},
		{"live", "two", "one", false},
		{"live.previous", "one", "two", true},
		{"live.previous", "two", "one", true},
	} {
		got, err := shipping.Ship(filepath.Join(folder, step.from), live+"/")
		if want := (shipping.Shipment{Name: live, Model: step.model, Previous: step.previous, Changed: step.changed}); err != nil || got != want {
			t.Fatalf("%s: %+v, error %v", step.from, got, err)
		}
	}
	if err := os.Rename(folder, folder+"-moved"); err != nil {
		t.Fatal(err)
	}
	entries, _ := os.ReadDir(folder + "-moved")
	if name := testfile.Read(t, filepath.Join(folder+"-moved", "live", "name")); string(name) != "two" || len(entries) != 4 {
		t.Errorf("after a move, live is %s, among %v", name, entries)
	}
}

func TestShipReplacesOnlyLinks(t *testing.T) {
	t.Chdir(line(t))
	testfile.Write(t, "mine.previous", []byte("notes"))
	for _, c := range [][2]string{{"one", "two"}, {"one", "two/name"}, {"one", "mine"}, {"one", "one/live"}, {"three", "live"}, {"one", "absent/live"}, {"one/name", "live"}} {
		if _, err := shipping.Ship(c[0], c[1]); !errors.Is(err, usage.Err) || shipping.Is(c[1]) {
			t.Errorf("%v: error %v", c, err)
		}
	}
}
