//go:build python

package card_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/plain"
	"pupil/internal/job/card"
	"pupil/internal/tools/testfile"
)

func TestHubReadsTheCard(t *testing.T) {
	s := newStudent(t, sources)
	output := func(program string, args ...string) []byte {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Stderr = os.Stderr
		return must(cmd.Output())
	}
	python := filepath.Join(strings.TrimSpace(string(output("../../../.ci/pinned", "cards"))), "bin", "python")
	var found struct {
		Keys, Classes []string
		Metrics       map[string]float64
		Cells         [][]string
	}
	testfile.JSON(t, output(python, "-B", "testdata/read.py", filepath.Join(s.path, card.File)), &found)
	if want := []string{"pupil", "image-classification", "other", "cc-by-nc-4.0-and-mit", s.summary().ID, "acme/net"}; !slices.Equal(found.Keys, want) {
		t.Errorf("the front matter has %q, want %q", found.Keys, want)
	}
	if !slices.Equal(found.Classes, classes) || len(found.Metrics) != 1 || found.Metrics["accuracy"] != 0.75 {
		t.Errorf("it has the classes %q and the metrics %v", found.Classes, found.Metrics)
	}
	var want [][]string
	for _, class := range classes {
		want = append(want, []string{"code_inline " + plain.Text(class)})
	}
	if !slices.EqualFunc(found.Cells, want, slices.Equal) {
		t.Errorf("the table has %q, want %q", found.Cells, want)
	}
}
