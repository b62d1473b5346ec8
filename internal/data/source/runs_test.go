package source_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

// TestRuns: a brief source has the same images, labels and notes as a full one, in every layout and for every task.
func TestRuns(t *testing.T) {
	saved := 0
	for name, tt := range downloads {
		root := filepath.Join(t.TempDir(), "download")
		for pattern := range strings.FieldsSeq(tt.images) {
			for _, image := range expand(pattern) {
				for _, file := range []string{image + ".png", image + "7.png"} {
					testfile.Write(t, filepath.Join(root, file), []byte(file))
				}
			}
		}
		for file, text := range tt.files {
			testfile.Write(t, filepath.Join(root, file), []byte(text))
		}
		for _, task := range []string{"", "tags", "boxes"} {
			o := source.Options{Labels: tt.labels, Task: task, All: true, Loose: true, Shown: true}
			if tt.files[tt.labels] != "" {
				o.Labels = filepath.Join(root, tt.labels)
			}
			want, all := everything(t, root, o)
			o.Brief = true
			got, kept := everything(t, root, o)
			if saved += all - kept; !slices.Equal(got, want) {
				t.Errorf("%s, task %q:\n%s\nwant\n%s", name, task, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
	}
	if saved < len(downloads) {
		t.Errorf("only %d images are in runs", saved)
	}
}

// everything describes a place and each of its images, and returns how many of these are in memory.
func everything(t *testing.T, place string, o source.Options) (lines []string, kept int) {
	parts, err := intake.OpenParts(t.Context(), place, o)
	if err != nil {
		return []string{err.Error()}, 0
	}
	defer parts.Close()
	lines, kept = parts.Describe(), len(parts[0].Images)
	if _, err := intake.DetectGroups(t.Context(), parts, o, func(note string) { lines = append(lines, note) }); err != nil {
		t.Fatal(err)
	}
	for m := range parts[0].All {
		data, err := m.Read(t.Context())
		lines = append(lines, fmt.Sprintln(m.Origin, m.Path, m.Label, m.Target, m.Group, m.Predicted, string(data), err))
	}
	return lines, kept
}
