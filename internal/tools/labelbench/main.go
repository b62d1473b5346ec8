// Labelbench trains students as a user would, with all labels, with ten of each class and with words alone, and prints the table of docs/few-labels.md.
//
//	go run ./internal/tools/labelbench -minutes 20 -work runs/labels 'cats=breeds of cats' coffee
//
// Each argument is a folder with train and test, and after a = what its classes are; without that it is not tried with words. Finished runs in the
// work folder are not repeated, so it can be stopped and started again.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
)

var (
	coordinator = flag.String("coordinator", "bin/coordinator", "the program")
	minutes     = flag.String("minutes", "20", "of each run")
	work        = flag.String("work", "runs/labels", "folder for the jobs and their runs")
	only        = flag.String("only", "all,ten,words,all-alone,ten-alone", "the runs to make; others are shown if they are there")
)

func main() {
	flag.Parse()
	fmt.Println("| % right | labels | teacher | | student | | labels alone |\n| --- | --- | --- | --- | --- | --- | --- |")
	for _, arg := range flag.Args() {
		folder, about, _ := strings.Cut(arg, "=")
		if err := measure(folder, about); err != nil {
			fmt.Fprintf(os.Stderr, "labelbench: %s: %v\n", folder, err)
			os.Exit(1)
		}
	}
}

func measure(folder, about string) error {
	name := filepath.Base(folder)
	here := filepath.Join(*work, name)
	classes, err := arrange(folder, here)
	if err != nil {
		return err
	}
	few := filepath.Join(here, "few")
	for _, row := range []struct {
		labels       string
		taught, bare []string // the pictures and flags of init
	}{
		{"all", []string{folder}, []string{folder, "--teacher", newjob.None}},
		{"ten", []string{few, "--unlabelled", filepath.Join(here, "many")}, []string{few, "--teacher", newjob.None}},
		{"words", []string{filepath.Join(here, "none"), "--classes", strings.Join(classes, ","), "--about", about}, nil},
	} {
		if row.bare == nil && about == "" {
			continue
		}
		job, taught, err := train(here, row.labels, row.taught)
		if err != nil {
			return err
		}
		_, bare, err := train(here, row.labels+"-alone", row.bare)
		if err != nil {
			return err
		}
		fmt.Printf("| %s | %s | %s | %s | %s | %d pixels, %g epochs | %s |\n", name, row.labels, percent(taught.teacher), job.Teacher,
			percent(taught.student), job.Size, job.Epochs, percent(bare.student))
	}
	return nil
}

// arrange links the pictures into few (the first ten of each class), many (the others) and none (all, without labels), and returns the classes.
func arrange(folder, here string) (classes []string, err error) {
	const labels = 10
	link := func(file string, place ...string) error {
		to := filepath.Join(here, filepath.Join(place...))
		from, err := filepath.Abs(file)
		if err = errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), os.Symlink(from, to)); errors.Is(err, fs.ErrExist) {
			return nil
		}
		return err
	}
	files, err := fs.Glob(os.DirFS(folder), "train/*/*")
	first := 0
	for i, file := range files {
		class, from := strings.Split(file, "/")[1], filepath.Join(folder, file)
		if !slices.Contains(classes, class) {
			classes, first = append(classes, class), i
		}
		place, unnamed := filepath.Join("few", file), fmt.Sprint(i, filepath.Ext(file))
		if i-first >= labels {
			place = filepath.Join("many", unnamed)
		}
		err = errors.Join(err, link(from, place), link(from, "none", "train", unnamed))
	}
	test := filepath.Join(folder, "test")
	return classes, errors.Join(err, link(test, "few", "test"), link(test, "none", "test"))
}

// accuracies are those of a run; nil: not measured.
type accuracies struct{ teacher, student *float64 }

// train makes a job and runs it, as far as that is wanted and has not been done.
func train(here, name string, args []string) (job newjob.Result, a accuracies, err error) {
	base, wanted := filepath.Join(here, name), args != nil && slices.Contains(strings.Split(*only, ","), name)
	if err := stored(base+".json", wanted, &job, slices.Concat([]string{"init"}, args, []string{base, "--minutes", *minutes})...); err != nil {
		return job, a, err
	}
	run := []string{"run", filepath.Join(base, newjob.File), "--storage", base + "-run"}
	if _, err := os.Stat(base + "-run"); err == nil {
		run = append(run, "--resume")
	}
	var s local.Summary
	if err = stored(base+"-run.json", wanted, &s, run...); s.Classifier != nil {
		a = accuracies{s.Classifier.Teacher, s.Classifier.Accuracy}
	}
	return job, a, err
}

// stored reads what a command of the coordinator has printed. If that is not in the file yet, and is wanted, it runs the command.
func stored(file string, wanted bool, result any, args ...string) error {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		if !wanted {
			return nil
		}
		cmd := exec.Command(*coordinator, append(args, "--json")...)
		cmd.Stderr = os.Stderr
		if data, err = cmd.Output(); err == nil {
			err = os.WriteFile(file, data, 0o644)
		}
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(data, result)
}

func percent(share *float64) string {
	if share == nil {
		return ""
	}
	return fmt.Sprintf("%.1f", 100**share)
}
