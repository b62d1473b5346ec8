package command

import (
	"bytes"
	"encoding/csv"
	"image/jpeg"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestPredictWritesTableAndDrawings(t *testing.T) {
	photos := album(t, map[string][]byte{"x/a.png": square(t, 1), "y/A.png": square(t, 5), "y/a.2.png": square(t, 9)})
	before, _, err := perform(classifyCommand(), nil, teacher, photos, "--json")
	succeeds(t, err)
	file, shown := filepath.Join(photos, "answers.csv"), filepath.Join(photos, "shown")
	lines, _, err := perform(predictCommand(), nil, teacher, photos, "--json", "--top", "2", "--csv", file, "--draw", shown)
	succeeds(t, err)
	data, _ := os.ReadFile(file)
	rows, err := csv.NewReader(bytes.NewReader(data)).ReadAll()
	if err != nil || len(rows) != 4 || strings.Join(rows[0], " ") != "name prediction probability prediction_2 probability_2 none novelty drawing" {
		t.Fatalf("%s, %v", data, err)
	}
	for i, line := range slices.Collect(strings.Lines(lines)) {
		var c classified
		testfile.JSON(t, []byte(line), &c)
		if row := rows[i+1]; row[0] != c.Name || row[3] != c.Classes[1].Class || row[7] != c.Drawing {
			t.Errorf("row %q for %s", row, line)
		}
		drawing, _ := os.ReadFile(c.Drawing)
		_, err := jpeg.Decode(bytes.NewReader(drawing))
		succeeds(t, err)
	}
	after, _, err := perform(predictCommand(), nil, teacher, photos, "--json")
	if err != nil || after != before {
		t.Errorf("with its own output among the images: %s, %v; want %s", after, err, before)
	}

	_, _, err = perform(predictCommand(), []byte("no image"), teacher, photos, "-", "--csv", file)
	if kept, _ := os.ReadFile(file); err == nil || !bytes.Equal(kept, data) {
		t.Errorf("after the error %v, the table is %s", err, kept)
	}
	for name, want := range map[string]string{"-": "standard output", photos: "local file", file: "file of labels", rows[1][0]: "is an image"} {
		_, _, err := perform(predictCommand(), nil, teacher, photos, "--json", "--labels", file, "--csv", name)
		failsWith(t, err, want)
	}
}
