package plan

import (
	"errors"
	"fmt"
	"image/color"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/learn/featurefile"
	"pupil/internal/tools/testfile"
	"pupil/storage/npy"
)

// TestRowsOfAFile: the job's copy of the features does not depend on the order of the rows, and what lacks one is left out, or refused if that is too much.
func TestRowsOfAFile(t *testing.T) {
	root, names := t.TempDir(), []string{}
	for i := range 12 {
		names = append(names, fmt.Sprintf("%s/%d.png", []string{"train/rose", "train/rose", "train/tulip", "test/rose"}[i%4], i))
		img(t, filepath.Join(root, names[i]), color.RGBA{uint8(20 * i), 0, 0, 255})
	}
	keep := func(rows ...int) (*stages, recipe.Requirements, error) {
		data, text := npy.Encode(len(rows), 2), ""
		for _, i := range rows {
			data, text = npy.Append(data, []float32{float32(i), 1}), text+"/elsewhere/"+names[i]+"\n"
		}
		file := filepath.Join(t.TempDir(), "f.npy")
		testfile.Write(t, file, data)
		testfile.Write(t, featurefile.NamesOf(file), []byte(text))
		m := newStages(t, Config{Pictures: root, Teacher: file})
		if err := m.pack(); err != nil {
			return nil, recipe.Requirements{}, err
		}
		return m, m.d.requirements(), nil
	}
	rows := []int{1, 2, 3, 4, 5, 6, 8, 9, 10}
	m, w, err := keep(rows...)
	if err != nil || w.Pictures.Train != 8 || w.Pictures.Held != 3 || len(m.made().LeftOut) != 1 || m.made().LeftOut[0].Reason != "it has no row in f.npy" {
		t.Fatalf("%+v, %+v, %v", w.Pictures, m.made(), err)
	}
	if said := strings.Join(m.warnings, "\n"); !strings.Contains(said, "1 image has no row") || !strings.Contains(said, "measure only the student") {
		t.Error(said)
	}
	if listing, err := Listing(t.Context(), m.Config); err != nil || listing != m.made().Listing {
		t.Errorf("the listing has changed: %v", err)
	}
	slices.Reverse(rows)
	if other, reversed, err := keep(rows...); err != nil || reversed.Teacher.SHA256 != w.Teacher.SHA256 || other.made().Listing == m.made().Listing {
		t.Errorf("in reverse: %+v, %v", reversed.Teacher, err)
	}
	for want, rows := range map[string][]int{"for 3 of the 9 images": {0, 1, 2}, "no image of the class tulip": {0, 1, 4, 5, 8}} {
		if _, _, err := keep(rows...); !errors.Is(err, usage.Err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
