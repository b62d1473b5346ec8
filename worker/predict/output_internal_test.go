package predict

import (
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/task/classes"
)

func TestDrawingNames(t *testing.T) {
	f := imageFolder{suffix: ".jpg", taken: map[nameKey]int32{}}
	for _, c := range [][2]string{{"x/a.png", "a.jpg"}, {"../../A.gif", "A.2.jpg"}, {"a.2.png", "a_2.jpg"}, {"..", "_.jpg"}, {"-", "image.jpg"}} {
		if got := f.name(c[0]); got != c[1] {
			t.Errorf("%s becomes %s, want %s", c[0], got, c[1])
		}
	}
}

func TestTableHasNoFormulas(t *testing.T) {
	p := classes.Prediction{Classes: []classes.Guess{{Class: "@cat", Probability: 1}}, Novelty: new(-0.5)}
	row := (&output{drawings: &imageFolder{}}).tableRow(task.Record{Name: "=1+1.png", Drawing: "+a"}, p.Cells())
	if got := strings.Join(row, " "); got != "'=1+1.png '@cat 1 false -0.5 '+a" {
		t.Error(got)
	}
}
