//go:build exports || journeys

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// prediction is what worker predict --json prints for any task.
type prediction struct {
	Classes       []classGuess
	Tags          []string
	Scores, Areas map[string]float64
	Value         float64
	Range         [2]float64
	Boxes         []boxes.Detection
}

type classGuess struct {
	Class       string
	Probability float64
}

// distance is how far another prediction is from p: in probabilities, in shares of the image or of p's range, or as the share of unmatched boxes.
func (p prediction) distance(q prediction) (d float64) {
	if len(p.Classes) > 0 && (len(q.Classes) == 0 || q.Classes[0].Class != p.Classes[0].Class) || len(p.Tags) != len(q.Tags) {
		return 1
	} else if len(p.Classes) > 0 {
		return math.Abs(p.Classes[0].Probability - q.Classes[0].Probability)
	}
	for _, tag := range p.Tags {
		d = max(d, math.Abs(p.Scores[tag]-q.Scores[tag]))
	}
	for class, area := range p.Areas {
		d = max(d, math.Abs(area-q.Areas[class]))
	}
	if width := p.Range[1] - p.Range[0]; width > 0 {
		d = max(math.Abs(p.Value-q.Value), math.Abs(p.Range[0]-q.Range[0]), math.Abs(p.Range[1]-q.Range[1])) / width
	}
	for _, sides := range [][2][]boxes.Detection{{p.Boxes, q.Boxes}, {q.Boxes, p.Boxes}} {
		for _, a := range sides[0] {
			if !slices.ContainsFunc(sides[1], func(b boxes.Detection) bool {
				return a.Class == b.Class && math.Abs(a.Score-b.Score) < 0.02 && a.Box.IoU(b.Box) > 0.95
			}) {
				d += 1 / float64(len(p.Boxes)+len(q.Boxes))
			}
		}
	}
	return d
}

// printedBy reads what the sample code for a task has printed.
func printedBy(t *testing.T, task, text string) (p prediction) {
	var err error
	switch dictionary := []byte(strings.ReplaceAll(text, "'", `"`)); task {
	case target.Tags:
		err = json.Unmarshal(dictionary, &p.Scores)
		for tag := range p.Scores {
			p.Tags = append(p.Tags, tag)
		}
	case target.Masks:
		err = json.Unmarshal(dictionary, &p.Areas)
	case target.Number:
		_, err = fmt.Sscan(text, &p.Value, &p.Range[0], &p.Range[1])
	case target.Boxes:
		for line := range strings.Lines(text) {
			var b boxes.Detection
			if _, err = fmt.Sscan(line, &b.Class, &b.Score, &b.Box[0], &b.Box[1], &b.Box[2], &b.Box[3]); err != nil {
				break
			}
			p.Boxes = append(p.Boxes, b)
		}
	default:
		at := strings.LastIndexByte(text, ' ')
		p.Classes = []classGuess{{Class: text[:max(at, 0)]}}
		p.Classes[0].Probability, err = strconv.ParseFloat(strings.TrimSpace(text[at+1:]), 64)
	}
	if err != nil {
		t.Fatalf("the sample code for %s prints %q: %v", task, text, err)
	}
	return p
}

// inSamples runs Python with the runtimes that sample code needs, on some JSON, and decodes what it prints.
func inSamples(t *testing.T, code string, input, printed any) {
	t.Helper()
	folder, err := exec.CommandContext(t.Context(), filepath.Join(testcluster.Root(), ".ci/pinned"), "samples").Output()
	if err != nil {
		t.Fatalf(".ci/pinned samples: %v", err)
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(strings.TrimSpace(string(folder)), "bin/python"), "-c", code)
	cmd.Stdin = bytes.NewReader(testfile.Marshal(t, input))
	decodeOutput(t, cmd, printed)
}

func decodeOutput(t *testing.T, cmd *exec.Cmd, printed any) {
	t.Helper()
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", filepath.Base(cmd.Path), err, &messages)
	}
	testfile.JSON(t, out, printed)
}

// runSamples runs each piece of code in its folder, with its image as image.jpg. It starts Python only once.
const runSamples = `
import contextlib, io, json, os, shutil, sys
printed = []
for sample in json.load(sys.stdin):
    os.chdir(sample["Folder"])
    shutil.copy(sample["Image"], "image.jpg")
    with contextlib.redirect_stdout(io.StringIO()) as out:
        exec(sample["Code"], {})
    printed.append(out.getvalue())
print(json.dumps(printed))
`

// trial is an export with an image to answer.
type trial struct {
	Folder, Image, Code string // Code is Python, or the name of a page
	name, task          string
	want                prediction
}
