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
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/tools/testfile"
)

var update = flag.Bool("update", false, "write the tables and the plot of results")

// shownMachines have measured each task for the plot, and for the tables that name no machine.
var shownMachines = map[string]string{"classes": "Zen 5", "boxes": "Zen 2"}

// TestPages: the tables and the plot say what the file of results does, and mark each of Pupil's scores that lacks today's fingerprint.
func TestPages(t *testing.T) {
	const root, command = "../../../", "go test ./internal/tools/bench -run Pages -update"
	all, err := readLines[result](root + resultsFile)
	if err != nil {
		t.Fatal(err)
	}
	all = marked(t, os.DirFS(root), all)
	page := func(file, name, text string) { testfile.Generated(t, root+file, name, text, *update, command) }
	own := results(all).where(func(r result) bool { return r.Forecast == 0 || !strings.HasSuffix(r.Score, earlier) }) // the others only time clusters
	for _, r := range own {
		page("docs/results.md", r.Task, own.ofTask(r.Task))
	}
	shown := results(all).on(shownMachines["classes"])
	page("docs/benchmarks.md", "clusters", results(all).clusters())
	page("docs/results.md", "best", shown.models())

	ground, listed := attempts(must(readLines[attempt](root+groundFile))), must(readSituations())
	short, long := must(listed.at(listed.Short, ground, os.DirFS(root))), must(listed.at(listed.Long, ground, os.DirFS(root)))
	page("README.md", "results", headlines(t, slices.Concat(short, long), all))
	page("docs/results.md", "short", short.runTables())
	page("docs/results.md", "long", long.runTables())
	page("docs/results.md", "forms", long.withForms().formTable())
	page("docs/results.md", "sizes", long.withForms().sizeTable())
	page("docs/defaults.md", "heads", ground.heads().regrets())
	page("docs/defaults.md", "terms", ground.heads().headTable())

	for file, plot := range map[string][]byte{"docs/cost.svg": shown.plotCosts(t, "cars"), "docs/speed.svg": long.withForms().plotForms(t)} {
		if *update {
			testfile.Write(t, root+file, plot)
		} else if !bytes.Equal(testfile.Read(t, root+file), plot) {
			t.Errorf("%s is stale; run: %s", file, command)
		}
	}
}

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
func (r result) usual() bool { return !r.Untaught && r.Machines == 0 && r.Peer == "" && r.Model == "" }

// on returns the results of one machine, whose times can be compared.
func (all results) on(machine string) results {
	return all.where(func(r result) bool { return r.Machine == machine })
}

// untaught returns the score without a teacher on a run's machine, and on any other that has no row of its own.
func (all results) untaught(run result) string {
	var scores []string
	s := run.subject
	s.Untaught = true
	for _, r := range all.where(func(r result) bool { return r.subject == s }) {
		if r.Machine == run.Machine {
			scores = append(scores, r.Score)
		} else if all.on(r.Machine).of(run.subject).Score == "" {
			scores = append(scores, r.Score+" on the "+r.Machine)
		}
	}
	return strings.Join(scores, "; ")
}

// elsewhere returns the scores of other programs: those that were published, and those that had as long on a run's machine.
func (all results) elsewhere(run result) string {
	var peers []string
	for _, r := range all {
		if run.Peer = r.Peer; r.Peer != "" && r.subject == run.subject && (r.Machine == "" || r.Machine == run.Machine) {
			peers = append(peers, r.Score+" by "+r.Peer)
		}
	}
	return strings.Join(peers, "; ")
}

func (r result) teacher() string {
	name := teacherName(r.Teacher)
	if r.Views > 0 {
		name += fmt.Sprintf(", %d views", r.Views)
	}
	return name
}

func (all results) ofTask(task string) string {
	rows := [][]string{{"dataset", "given", "machine", "`--minutes`", "taken", "chosen teacher", scoreNames[task], "with `--teacher none`", "elsewhere"}}
	for _, r := range all.where(func(r result) bool { return r.Task == task && r.usual() }) {
		rows = append(rows, []string{
			r.Dataset, r.Given, r.Machine, fmt.Sprint(r.Minutes), tenths(r.Seconds / 60), r.teacher(), r.Score, all.untaught(r), all.elsewhere(r),
		})
	}
	return table(rows)
}

// models is the table of the runs with --best.
func (all results) models() string {
	rows := [][]string{{"dataset", "`--minutes`", "`--max-ms`", "taken", "teacher", "model", "accuracy", "ms per image", "the teacher's share"}}
	for _, r := range all.where(func(r result) bool { return r.Model != "" }) {
		row := []string{r.Dataset, fmt.Sprint(r.Minutes), figure("%g", r.MaxMS), tenths(r.Seconds / 60), r.teacher()}
		if r.Model != job.BestStudent { // which begins each run's rows
			clear(row)
		}
		rows = append(rows, append(row, r.Model, r.Score, figure("%.0f", r.MS), figure("%.0f%%", 100*r.Share)))
	}
	return table(rows)
}

// headlines is the README's table. It has the ground's rows for classes, and single runs for boxes.
func headlines(t *testing.T, ground attempts, all results) string {
	rows := [][]string{{"task", "given", "minutes", "score", "ms per image", "for comparison"}}
	for _, h := range []struct {
		title, given, situation string
		minutes                 int
		way, label              string
	}{
		{"12 breeds of cats", "10 labels per class, and unlabelled images", "few labels: cats", shortMinutes, "labels alone", "from these labels alone"},
		{"12 breeds of cats", "all labels", "whole set: cats", longMinutes, inPyTorch, "by PyTorch"},
		{"6 kinds of waste", "all labels", "whole set: waste", longMinutes, inPyTorch, "by PyTorch"},
		{"81 groceries", "all labels", "whole set: groceries", longMinutes, inPyTorch, "by PyTorch"},
		{"102 flowers", "all labels", "whole set: flowers", longMinutes, inPyTorch, "by PyTorch"},
		{"defects in tiles", "all labels", "whole set: tiles", longMinutes, inPyTorch, "by PyTorch"},
	} {
		row := ground.where(func(a attempt) bool { return a.String() == h.situation })
		own, other := row.by(byDefault).newest(), row.by(h.way).newest()
		if len(own) == 0 {
			t.Fatalf("the ground lacks a result for %+v", h)
		}
		comparison := ""
		if len(other) > 0 {
			comparison = other.marked() + " " + h.label
		}
		rows = append(rows, []string{h.title, h.given, fmt.Sprint(h.minutes), own.marked(), figure("%.0f", own.milliseconds()), comparison})
	}
	for _, h := range [][3]string{{"boxes of sea animals", "aquarium", "all labels"}, {"boxes of wild animals", "wild animals", "four names"}} {
		r := all.on(shownMachines["boxes"]).of(subject{Task: "boxes", Dataset: h[1], Given: h[2], Minutes: 20})
		if r.Score == "" {
			t.Errorf("there is no result for %q", h)
		}
		rows = append(rows, []string{h[0], r.Given, fmt.Sprint(math.Round(r.Seconds / 60)), r.Score, figure("%.0f", r.MS), all.elsewhere(r)})
	}
	return table(rows)
}

func (all results) clusters() string {
	rows := [][]string{{"job", "like the", "machines", "work", "minutes", "forecast", "times as soon", "epochs", "views", "score", "peak GB on a machine"}}
	for _, r := range all.where(func(r result) bool { return r.Forecast > 0 }) {
		alone, work := r.subject, ""
		if alone.Machines, alone.SameWork = 0, false; r.SameWork {
			work = "the same"
		} else if r.Machines > 0 {
			work = "its own plan"
		}
		rows = append(rows, []string{
			r.Dataset + ", from " + r.Given, r.Machine, fmt.Sprint(max(1, r.Machines)), work, tenths(r.Seconds / 60), tenths(r.Forecast / 60),
			tenths(all.on(r.Machine).of(alone).Seconds / r.Seconds), figure("%.0f", r.Epochs), fmt.Sprint(max(1, r.Views)), r.Score, tenths(r.GB),
		})
	}
	return table(rows)
}
