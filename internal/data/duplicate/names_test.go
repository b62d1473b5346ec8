package duplicate_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/data/duplicate"
)

func TestNamed(t *testing.T) {
	hashes := strings.NewReplacer("H1", strings.Repeat("a1", 16), "H2", strings.Repeat("b2", 16), "U", "0f8fad5b-d9cb-469f-a165-70867728950e")
	for names, want := range map[string]string{
		"a_jpg.rf.H1.jpg b_jpg.rf.H1.jpg a_jpg.rf.H2.jpg":        "[[0 2]]",
		"a.rf.H1.jpg a.png a1_png.rf.H2.jpg":                     "[[0 1]]",
		"x/a_jpg.rf.H1.jpg y/a_jpg.rf.H2.jpg":                    "[]",
		"cat.jpg cats_original_cat.jpg_U.jpg":                    "[[0 1]]",
		"7.jpg 7_flipLR.jpg 7-rot90_aug2.png aug_3_7.jpg 71.jpg": "[[0 1 2 3]]",
		"leaf.jpg leaf_180deg.jpg leaf_rotten.jpg leaf_2.jpg":    "[[0 1]]",
		"img_aug_1.jpg img_aug_2.jpg dark_1.jpg dark_2.jpg":      "[]",
		"1.jpg 1.png": "[]",
		strings.Repeat("image_jpg.rf.H1.jpg ", 20):                 "[]",
		strings.Repeat("image_jpg.rf.H1.jpg other.jpg ", 70) + "z": "[]",
	} {
		all := append(strings.Fields(hashes.Replace(names)), "last.jpg")
		if got := fmt.Sprint(duplicate.Named(len(all), func(i int) (string, int) { return all[i], 0 })); got != want {
			t.Errorf("%.80s: got %s, want %s", names, got, want)
		}
	}
}
