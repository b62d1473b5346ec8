package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
	"pupil/internal/base/system"
)

// labelBench trains students as a user would, with several numbers of labels.
type labelBench struct{ minutes, work, labels string }

func labelsCommand() *cobra.Command {
	var b labelBench
	cmd := forEach("labels FOLDER[=ABOUT]...", "Train with several numbers of labels, with and without a teacher (resumable)", b.measure)
	cmd.Long = cmd.Short + ".\nEach folder holds train and test. ABOUT says what its classes are; without it, the run with 0 labels is skipped."
	cmd.Flags().StringVar(&b.minutes, "minutes", "20", "time for each run")
	cmd.Flags().StringVar(&b.work, "work", "runs/labels", "folder for the jobs and their runs")
	cmd.Flags().StringVar(&b.labels, "labels", "0,10,all", "labelled images per class; with 0, only the class names are known")
	return cmd
}

// measure prints a row for each number of labels.
func (b *labelBench) measure(ctx context.Context, arg string) error {
	header("dataset", "labels per class", "teacher", "student", "fine-tuning alone", "job")
	folder, about, _ := strings.Cut(arg, "=")
	name := filepath.Base(folder)
	here := filepath.Join(b.work, name)
	for count := range strings.SplitSeq(b.labels, ",") {
		taught, alone := []string{folder}, []string{folder, "--teacher", newjob.None} // the images and flags of init
		if count != "all" {
			n, err := strconv.Atoi(count)
			if err != nil {
				return fmt.Errorf("--labels: %w", err)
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
		job, with, err := b.train(ctx, here, count, taught)
		if err != nil {
			return err
		}
		_, without, err := b.train(ctx, here, count+"-alone", alone)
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
func (b *labelBench) train(ctx context.Context, here, name string, args []string) (job newjob.Result, a accuracies, err error) {
	if args == nil {
		return job, a, nil
	}
	base := filepath.Join(here, name)
	if err := runOnce(ctx, base+".json", &job, slices.Concat([]string{"init"}, args, []string{base, "--minutes", b.minutes})...); err != nil {
		return job, a, err
	}
	run := []string{"run", filepath.Join(base, newjob.File), "--storage", base + "-run"}
	if _, err := os.Stat(base + "-run"); err == nil {
		run = append(run, "--resume")
	}
	var s local.Summary
	err = runOnce(ctx, base+"-run.json", &s, run...)
	if s.Classifier != nil {
		a = accuracies{s.Classifier.Teacher, s.Classifier.Accuracy}
	}
	return job, a, err
}

// runOnce decodes the output of a coordinator command, which it caches in a file.
func runOnce(ctx context.Context, file string, result any, args ...string) error {
	data, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		cmd := exec.CommandContext(ctx, "bin/coordinator", append(args, "--json")...)
		cmd.Stderr, cmd.SysProcAttr = os.Stderr, system.OwnGroup()
		cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) } // a run then saves a checkpoint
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
