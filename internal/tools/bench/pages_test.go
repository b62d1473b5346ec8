//go:build linux

package main

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

var update = flag.Bool("update", false, "write the tables and the plot of results")

// TestPages: the tables and the plot say what the file of results does, and mark each of Pupil's scores that lacks today's fingerprint.
func TestPages(t *testing.T) {
	const root, command = "../../../", "go test ./internal/tools/bench -run Pages -update"
	all, err := readResults(root + resultsFile)
	if err != nil {
		t.Fatal(err)
	}
	all = marked(t, os.DirFS(root), all)
	page := func(file, name, text string) { testfile.Generated(t, root+file, name, text, *update, command) }
	for _, r := range all {
		page("docs/results.md", r.Task, results(all).ofTask(r.Task))
	}
	page("docs/benchmarks.md", "clusters", results(all).clusters())
	page("README.md", "results", results(all).headlines(t))

	file, plot := root+"docs/accuracy.svg", results(all).plot(t, "cars")
	if *update {
		testfile.Write(t, file, plot)
	} else if !bytes.Equal(testfile.Read(t, file), plot) {
		t.Errorf("%s is stale; run: %s", file, command)
	}
}

// The mark of a score from an earlier recipe, and the note that explains it.
const (
	earlier     = "†"
	earlierNote = earlier + " Measured with an earlier recipe. Today's `train` chooses other settings, and may score differently."
)

// marked returns the results with the mark on each score that Pupil reached with another recipe than that of the tree.
func marked(t *testing.T, tree fs.FS, all results) results {
	all, today := slices.Clone(all), map[string]string{}
	for i, r := range all {
		if today[r.Task] == "" {
			var err error
			if today[r.Task], err = fingerprint(tree, r.Task); err != nil {
				t.Fatal(err)
			}
		}
		if r.Peer == "" && r.Recipe != today[r.Task] {
			all[i].Score += earlier
		}
	}
	return all
}

func TestEarlierRecipesAreMarked(t *testing.T) {
	tree := os.DirFS("../../..")
	today, err := fingerprint(tree, "classes")
	if err != nil {
		t.Fatal(err)
	}
	cats, peer := subject{Task: "classes", Dataset: "cats"}, subject{Task: "classes", Dataset: "cats", Peer: "PyTorch"}
	for recipe, want := range map[string]int{today: 0, "another": 2, "": 2} { // on the score, and on the note
		text := marked(t, tree, results{{subject: cats, Score: "90", Recipe: recipe}, {subject: peer, Score: "80"}}).ofTask("classes")
		if strings.Count(text, earlier) != want {
			t.Errorf("recipe %q: want %d marks in\n%s", recipe, want, text)
		}
	}
}

var scoreNames = map[string]string{"classes": "accuracy", "boxes": "AP50 / AP", "tags": "mAP", "masks": "mIoU", "number": "mean error"}

type results []result

func (all results) where(keep func(result) bool) results {
	return slices.DeleteFunc(slices.Clone(all), func(r result) bool { return !keep(r) })
}

// of returns the zero result if the subject has not been measured.
func (all results) of(s subject) result {
	return cmp.Or(all.where(func(r result) bool { return r.subject == s })...)
}

// usual reports whether a result is that of the default command on one machine.
func (r result) usual() bool { return !r.Untaught && r.Machines == 0 && r.Peer == "" }

func (all results) untaught(s subject) string {
	s.Untaught = true
	return all.of(s).Score
}

func (all results) elsewhere(s subject) string {
	var peers []string
	for _, r := range all {
		if s.Peer = r.Peer; r.Peer != "" && r.subject == s {
			peers = append(peers, r.Score+" by "+r.Peer)
		}
	}
	return strings.Join(peers, "; ")
}

func (r result) teacher() string {
	name := cmp.Or(map[string]string{"": "none", "dinov2": "DINOv2", "siglip": "SigLIP", "owlvit": "OWL-ViT"}[r.Teacher], r.Teacher)
	if r.Views > 0 {
		name += fmt.Sprintf(", %d views", r.Views)
	}
	return name
}

// table writes Markdown, without the columns that have nothing but their heading. A note follows if any score is marked.
func table(rows [][]string) (text string) {
	for i := len(rows[0]) - 1; i >= 0; i-- {
		if !slices.ContainsFunc(rows[1:], func(row []string) bool { return row[i] != "" }) {
			for k := range rows {
				rows[k] = slices.Delete(rows[k], i, i+1)
			}
		}
	}
	for _, row := range slices.Insert(rows, 1, slices.Repeat([]string{"---"}, len(rows[0]))) {
		text += strings.ReplaceAll("| "+strings.Join(row, " | ")+" |\n", "  ", " ")
	}
	if strings.Contains(text, earlier) {
		text += "\n" + earlierNote + "\n"
	}
	return text
}

func tenths(v float64) string { return fmt.Sprintf("%.1f", v) }

func (all results) ofTask(task string) string {
	rows := [][]string{{"dataset", "given", "`--minutes`", "taken", "chosen teacher", scoreNames[task], "with `--teacher none`", "elsewhere"}}
	for _, r := range all.where(func(r result) bool { return r.Task == task && r.usual() }) {
		rows = append(rows, []string{
			r.Dataset, r.Given, fmt.Sprint(r.Minutes), tenths(r.Seconds / 60), r.teacher(), r.Score, all.untaught(r.subject), all.elsewhere(r.subject),
		})
	}
	return table(rows)
}

func (all results) headlines(t *testing.T) string {
	rows := [][]string{{"task", "given", "minutes", "score", "without a teacher", "elsewhere"}}
	for _, h := range []struct {
		title, task, dataset, given string
		minutes                     float64
	}{
		{"12 breeds of cats", "classes", "cats", "10 labels per class", 5},
		{"6 kinds of waste", "classes", "waste", "all labels", 5},
		{"49 models of car", "classes", "cars", "all labels", 120},
		{"boxes of sea animals", "boxes", "aquarium", "all labels", 20},
		{"boxes of wild animals", "boxes", "wild animals", "four names", 20},
	} {
		r := all.of(subject{Task: h.task, Dataset: h.dataset, Given: h.given, Minutes: h.minutes})
		if r.Score == "" {
			t.Errorf("there is no result for %+v", h)
		}
		rows = append(rows, []string{h.title, r.Given, fmt.Sprint(math.Round(r.Seconds / 60)), r.Score, all.untaught(r.subject), all.elsewhere(r.subject)})
	}
	return table(rows)
}

func (all results) clusters() string {
	rows := [][]string{{"job", "machines", "minutes", "forecast", "times as soon", "score", "peak GB on a machine"}}
	for _, r := range all.where(func(r result) bool { return r.Forecast > 0 }) {
		alone := r.subject
		alone.Machines = 0
		rows = append(rows, []string{
			r.Dataset + ", from " + r.Given, fmt.Sprint(max(1, r.Machines)), tenths(r.Seconds / 60), tenths(r.Forecast / 60),
			tenths(all.of(alone).Seconds / r.Seconds), r.Score, tenths(r.GB),
		})
	}
	return table(rows)
}

// plot draws the accuracy on a dataset against the time. A run without a time is a dashed line.
func (all results) plot(t *testing.T, dataset string) []byte {
	const left, width, bottom, height, low, high = 56.0, 560.0, 250.0, 205.0, 74.0, 84.0
	x := func(minutes float64) float64 { return left + width*logPosition(minutes, 5, 140) }
	y := func(score float64) float64 { return bottom - height*(score-low)/(high-low) }
	var c canvas
	c.add(`<svg xmlns="http://www.w3.org/2000/svg" width="640" viewBox="0 0 640 300" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="%s">`, plotGrey)
	c.add("<title>Accuracy on the %s against time</title>", dataset)
	for score := low; score <= high; score += 2 {
		c.line(left, y(score), left+width, y(score), `stroke="`+plotGrey+`" opacity="0.25"`)
		c.text(left-8, y(score)+4.5, "end", fmt.Sprint(score, "%"))
	}
	for _, minutes := range logTicks(5, 100) {
		c.text(x(minutes), bottom+19, "middle", minutes)
	}
	c.text(left+width/2, bottom+40, "middle", "minutes from the command to the student")
	note := ""
	for i, series := range []struct {
		title, colour, shape string
		has                  func(result) bool
	}{
		{"labels alone", "#b58900", "m-4-4h8v8h-8z", func(r result) bool { return r.Untaught }},
		{"Pupil on one machine", "#2aa198", "m0-6l6 6-6 6-6-6z", result.usual},
		{"on eight, emulated", "#2f81f7", "m0-7l7 12h-14z", func(r result) bool { return r.Machines == 8 }},
	} {
		mark := func(x, y float64) { c.add(`<path d="M%.1f %.1f%s" fill="%s"/>`, x, y, series.shape, series.colour) }
		legend := left + 8 + 190*float64(i)
		mark(legend, 16)
		runs, points := all.where(func(r result) bool { return r.Dataset == dataset && series.has(r) }), ""
		title := series.title
		if slices.ContainsFunc(runs, func(r result) bool { return strings.HasSuffix(r.Score, earlier) }) {
			title, note = title+earlier, earlier+" earlier recipe"
		}
		c.text(legend+14, 20.5, "start", title)
		slices.SortFunc(runs, func(a, b result) int { return cmp.Compare(a.Seconds, b.Seconds) })
		for _, r := range runs {
			score, _ := strconv.ParseFloat(strings.TrimSuffix(r.Score, earlier), 64)
			if score < low || score > high {
				t.Errorf("the plot has no room for the score %q", r.Score)
			}
			if r.Seconds == 0 {
				c.line(left, y(score), left+width, y(score), `stroke="`+series.colour+`" stroke-dasharray="5 4"`)
				c.text(left+width, y(score)+16, "end", series.title+", longest run")
				continue
			}
			mark(x(r.Seconds/60), y(score))
			points += fmt.Sprintf("%.1f,%.1f ", x(r.Seconds/60), y(score))
		}
		c.add(`<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`, points, series.colour)
	}
	if note != "" {
		c.text(left+width, bottom+40, "end", note)
	}
	c.add("</svg>")
	return c.Bytes()
}
