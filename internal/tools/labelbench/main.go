// Labelbench trains students as a user would, with several numbers of labels, and prints the table of docs/few-labels.md.
//
//	go run ./internal/tools/labelbench -minutes 20 -work runs/labels 'cats=breeds of cats' coffee
//
// Each argument is a folder with train and test, and after a = what its classes are; without that it is not tried with 0 labels. Finished runs in the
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
	"strconv"
	"strings"

	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
)

var (
	coordinator = flag.String("coordinator", "bin/coordinator", "the program")
	minutes     = flag.String("minutes", "20", "of each run")
	work        = flag.String("work", "runs/labels", "folder for the jobs and their runs")
	labels      = flag.String("labels", "0,10,all", "how many images of each class have a label; with 0 only the classes' names are known")
)

func main() {
	flag.Parse()
	fmt.Println("| dataset | labels per class | teacher | student | fine-tuning alone | job |\n| --- | --- | --- | --- | --- | --- |")
	for _, arg := range flag.Args() {
		folder, about, _ := strings.Cut(arg, "=")
		if err := measure(folder, about); err != nil {
			fmt.Fprintf(os.Stderr, "labelbench: %s: %v\n", folder, err)
			os.Exit(1)
		}
	}
}

// measure prints a row for each number of labels.
func measure(folder, about string) error {
	name := filepath.Base(folder)
	here := filepath.Join(*work, name)
	for count := range strings.SplitSeq(*labels, ",") {
		taught, alone := []string{folder}, []string{folder, "--teacher", newjob.None} // the images and flags of init
		if count != "all" {
			n, err := strconv.Atoi(count)
			if err != nil {
				return fmt.Errorf("-labels: %w", err)
			}
			if n == 0 && about == "" {
				continue
			}
			few, many := filepath.Join(here, count+"-few"), filepath.Join(here, count+"-many")
			classes, err := arrange(folder, few, many, n)
			if err != nil {
				return err
			}
			taught, alone = []string{few, "--unlabelled", filepath.Join(many, "train")}, []string{few, "--teacher", newjob.None}
			if n == 0 {
				taught, alone = []string{many, "--classes", strings.Join(classes, ","), "--about", about}, nil
			}
		}
		job, with, err := train(here, count, taught)
		if err != nil {
			return err
		}
		_, without, err := train(here, count+"-alone", alone)
		if err != nil {
			return err
		}
		fmt.Printf("| %s | %s | %s | %s | %s | %s, %d pixels, %g epochs |\n", name, count, percent(with.teacher), percent(with.student),
			percent(without.student), job.Teacher, job.Size, job.Epochs)
	}
	return nil
}

// arrange links the first n images of each class into few, and the others into many without their classes. Both get the test images.
func arrange(folder, few, many string, n int) (classes []string, err error) {
	link := func(file, to string) error {
		from, err := filepath.Abs(filepath.Join(folder, file))
		if err = errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o755), os.Symlink(from, to)); errors.Is(err, fs.ErrExist) {
			return nil
		}
		return err
	}
	files, err := fs.Glob(os.DirFS(folder), "train/*/*")
	first := 0
	for i, file := range files {
		if class := strings.Split(file, "/")[1]; !slices.Contains(classes, class) {
			classes, first = append(classes, class), i
		}
		to := filepath.Join(few, file)
		if i-first >= n {
			to = filepath.Join(many, "train", fmt.Sprint(i, filepath.Ext(file)))
		}
		err = errors.Join(err, link(file, to))
	}
	return classes, errors.Join(err, link("test", filepath.Join(few, "test")), link("test", filepath.Join(many, "test")))
}

// accuracies are those of a run; nil: not measured.
type accuracies struct{ teacher, student *float64 }

// train makes a job and runs it, unless that has been done. Without arguments there is none.
func train(here, name string, args []string) (job newjob.Result, a accuracies, err error) {
	if args == nil {
		return job, a, nil
	}
	base := filepath.Join(here, name)
	if err := stored(base+".json", &job, slices.Concat([]string{"init"}, args, []string{base, "--minutes", *minutes})...); err != nil {
		return job, a, err
	}
	run := []string{"run", filepath.Join(base, newjob.File), "--storage", base + "-run"}
	if _, err := os.Stat(base + "-run"); err == nil {
		run = append(run, "--resume")
	}
	var s local.Summary
	err = stored(base+"-run.json", &s, run...)
	if s.Classifier != nil {
		a = accuracies{s.Classifier.Teacher, s.Classifier.Accuracy}
	}
	return job, a, err
}

// stored reads what a command of the coordinator has printed. If that is not in the file yet, it runs the command.
func stored(file string, result any, args ...string) error {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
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
