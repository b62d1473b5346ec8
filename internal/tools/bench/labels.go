package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/newjob"
	"pupil/coordinator/wire"
)

// labelBench trains students as a user would, with several numbers of labels.
type labelBench struct {
	minutes       float64
	work          string
	labels, alone []string
	cold          bool
	steps         int
}

func labelsCommand() *cobra.Command {
	var b labelBench
	cmd := forEach("labels FOLDER[=ABOUT]...", "Train with several numbers of labels, with and without a teacher (resumable)", b.measure)
	cmd.Long = cmd.Short + ".\nEach folder holds train and test. ABOUT says what its classes are; without it, the run with 0 labels is skipped."
	f := cmd.Flags()
	f.Float64Var(&b.minutes, "minutes", 20, "time for each coordinator train")
	f.StringVar(&b.work, "work", "runs/labels", "folder for the trainings")
	f.StringSliceVar(&b.labels, "labels", []string{"0", "10", "all"}, "labelled images per class in the default's rows; with 0, only the class names are known")
	f.StringSliceVar(&b.alone, "alone", nil, "the same for the rows with --teacher none, or '' for none (default: --labels)")
	f.BoolVar(&b.cold, "cold", false, "start each training with an empty feature cache")
	f.IntVar(&b.steps, "steps", 0, "cut each job to this many steps at 224 pixels, so that the machine's speed does not matter")
	return cmd
}

// measure prints a dataset's rows.
func (b *labelBench) measure(ctx context.Context, arg string) error {
	header("dataset", "labels per class", "teacher", "student", "job", "minutes", "CPU minutes", "peak GB")
	folder, about, _ := strings.Cut(arg, "=")
	alone := b.alone
	if alone == nil {
		alone = b.labels
	}
	for i, count := range slices.Concat(b.labels, alone) {
		taught := i < len(b.labels)
		if count == "0" && (about == "" || !taught) {
			continue
		}
		if err := b.row(ctx, folder, about, count, taught); err != nil {
			return err
		}
	}
	return nil
}

func (b *labelBench) row(ctx context.Context, folder, about, count string, taught bool) error {
	args, err := b.images(folder, about, count)
	if err != nil {
		return err
	}
	if !taught {
		args, count = []string{args[0], "--teacher", newjob.None}, count+"-alone"
	}
	name := fmt.Sprintf("%s-%gmin", count, b.minutes)
	if b.cold {
		name += "-cold"
	}
	if b.steps > 0 {
		name += fmt.Sprintf("-%dsteps", b.steps)
		args = append(args, "--set=student.size=224", fmt.Sprint("--set=steps=", b.steps))
	}
	t, err := trainOnce(ctx, filepath.Join(b.work, filepath.Base(folder), name), b.minutes, b.cold, args...)
	if err != nil {
		return err
	}
	if b.steps > 0 {
		t.Init.Size = 224
	}
	c := cmp.Or(t.Classifier, &wire.Classifier{})
	fmt.Printf("| %s | %s | %s | %s | %s, %s, %d pixels, %.1f epochs | %.1f | %.1f | %.1f |\n", filepath.Base(folder), count, percent(c.Teacher), percent(c.Accuracy),
		cmp.Or(t.Init.Teacher, "no teacher"), t.Init.Architecture, t.Init.Size, t.epochs(), t.Wall/60, t.CPU/60, float64(t.Memory)/1e9)
	return nil
}

// images returns the arguments that give coordinator train so many labels per class: a folder, and the flags for the unlabelled images.
func (b *labelBench) images(folder, about, count string) ([]string, error) {
	if count == "all" {
		return []string{folder}, nil
	}
	n, err := strconv.Atoi(count)
	if err != nil || n < 0 {
		return nil, fmt.Errorf("%q is no number of labels; give 0 or more, or all", count)
	}
	base := filepath.Join(b.work, filepath.Base(folder), count)
	few, many := base+"-few", base+"-many"
	classes, err := arrange(folder, few, many, n)
	if n == 0 {
		return []string{many, "--classes", strings.Join(classes, ","), "--about", about}, err
	}
	return []string{few, "--unlabelled", filepath.Join(many, "train")}, err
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

func percent(share *float64) string {
	if share == nil {
		return ""
	}
	return fmt.Sprintf("%.1f", 100**share)
}
