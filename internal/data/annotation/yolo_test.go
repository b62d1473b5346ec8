package annotation_test

import (
	"strings"
	"testing"

	"pupil/internal/data/annotation"
)

func TestReadYOLO(t *testing.T) {
	classes := []string{"cat", "dog"}
	for text, want := range map[string]string{
		"": "\n",
		"\ufeff1 0.5 0.5 0.2 0.4 0.9\r\n\r\n# note\r\n": "1 0.500000 0.500000 0.200000 0.400000\n",
		"0 0.95 0.5 0.3 0.2":                            "0 0.900000 0.500000 0.200000 0.200000\n",
		"0 0.1 0.1 0.3 0.1 0.2 0.5":                     "0 0.200000 0.300000 0.200000 0.400000\n",
		"2 0.5 0.5 0.2 0.2":                             "class 2 has no name",
		"0 0.5 0.5 0 0":                                 "has no area",
		"0 120 80 30 30":                                "not fractions",
		"a cat on a mat":                                "not in YOLO's format",
	} {
		boxes, err := annotation.ReadYOLO([]byte(text), "a.txt", classes)
		if got := annotation.FormatYOLO(boxes, classes); err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %q, error %v", text, got, err)
		}
	}
}

// What an editor has read and written is read again.
func FuzzReadYOLO(f *testing.F) {
	f.Add("1 0.5 0.5 0.2 0.4\n0 0.1 0.1 0.3 0.1 0.2 0.5")
	f.Fuzz(func(t *testing.T, text string) {
		classes := []string{"cat", "dog"}
		boxes, err := annotation.ReadYOLO([]byte(text), "a.txt", classes)
		if err != nil {
			return
		}
		renumbered, err := annotation.ReadYOLO([]byte(annotation.RenumberYOLO(text, 1, 0)), "a.txt", classes[:1])
		if err != nil || len(renumbered) != len(boxes) {
			t.Errorf("%d boxes become %d, error %v", len(boxes), len(renumbered), err)
		}
	})
}
