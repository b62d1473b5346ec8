package main

import (
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestAResultReplacesItsPredecessor(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results.jsonl")
	testfile.Write(t, file, nil)
	taught, untaught := subject{Dataset: "cats", Minutes: 5}, subject{Dataset: "cats", Minutes: 5, Untaught: true}
	runs := []result{{subject: taught, Score: "90"}, {subject: untaught, Score: "80"}, {subject: taught, Score: "89"}, {subject: taught, Machine: "faster"}}
	for _, r := range runs {
		if err := r.record(file); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := readLines[result](file); !slices.Equal(got, []result{runs[2], runs[1], runs[3]}) {
		t.Errorf("got %+v, error %v", got, err)
	}
}

func TestScores(t *testing.T) {
	for text, want := range map[string]string{
		"note: 3%\nright: 792 of 1015 images whose class is known, 78.0%\n":                "78.0",
		"AP50: 90.3% (± 2.9) on 225 images with 379 objects; AP at IoU 0.5 to 0.95: 68.3%": "90.3 / 68.3",
		"mIoU: 60.9% (± 2.0) on 78 images with 11 classes; guessing gets 2.1%":             "60.9",
		"mean error: 0.18 (± 0.03) on 265 images":                                          "0.18",
		"note: AP50: not measured":                                                         "",
	} {
		if got := scoreIn(text); got != want {
			t.Errorf("%q has the score %q, want %q", text, got, want)
		}
	}
}
