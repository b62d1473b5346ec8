package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/models/hubref"
	"pupil/storage/weights"
)

type flags struct {
	job, images, data, teacher, results, folder, coordinator, only, page string
	rows                                                                 int
	seeds                                                                []int
	table                                                                bool
}

func main() {
	os.Exit(config.Execute(context.Background(), command(), nil))
}

func command() *cobra.Command {
	var f flags
	cmd := &cobra.Command{
		Use:   "sweep FILE.yaml",
		Short: "Train with each setting of a sweep file, and compare the accuracies",
		Long: "Sweep runs the job of a sweep file with each of its settings and seeds, one run at a time, and records each\n" +
			"result in a file next to it. Finished runs are not repeated. Ctrl-C saves a checkpoint, from which the same\n" +
			"command resumes.",
		Example: "  make sweep SWEEP=internal/tools/sweep/cifar10.yaml PICTURES=cifar10/train TEACHER=run/student\n" +
			"  make sweep ARGS=--table",
		Args: config.Args(1, "the sweep file"),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0]) },
	}
	to := cmd.Flags()
	to.StringVar(&f.job, "job", "", "another base job than the file's")
	to.StringVar(&f.images, "pictures", "", "folder of pictures: each seed is measured on a fold of them, and trains on the others")
	to.StringVar(&f.data, "data", "", "folder with the datasets train and test, as coordinator init packs them (default: those of the job)")
	to.StringVar(&f.teacher, "teacher", "", "another teacher than the job's")
	to.StringVar(&f.results, "results", "", "results file, one JSON object per line (default: next to the sweep file)")
	to.StringVar(&f.folder, "folder", "", "folder for the runs (default: pupil/sweep in the user's cache folder)")
	to.StringVar(&f.coordinator, "coordinator", "bin/coordinator", "the coordinator executable; worker must be in the same folder")
	to.StringVar(&f.only, "only", "", "regular expression: settings with such names (default: all)")
	to.IntSliceVar(&f.seeds, "seeds", nil, "only these of the file's seeds, as in 2,3 (default: all)")
	to.BoolVar(&f.table, "table", false, "print a table of the results, and end")
	to.StringVar(&f.page, "page", "", "write the table into this page, and end")
	to.IntVar(&f.rows, "rows", 0, "show only so many settings, the best ones (default: all)")
	cmd.MarkFlagsMutuallyExclusive("pictures", "data")
	return cmd
}

func (f flags) run(cmd *cobra.Command, file string) error {
	s, err := open(file)
	if err != nil {
		return config.Usage(err)
	}
	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	if f.results == "" {
		f.results = filepath.Join(filepath.Dir(file), name+".jsonl")
	}
	if f.job != "" {
		s.Job = f.job
	}
	if f.folder == "" {
		base, err := os.UserCacheDir()
		if err != nil {
			return config.Usagef("--folder is not given, and there is no cache folder: %v", err)
		}
		f.folder = filepath.Join(base, "pupil", "sweep")
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	tasks, err := f.tasks(ctx, s)
	if err != nil {
		return config.Usage(err)
	}
	if !f.table && f.page == "" {
		if !exists(f.coordinator) {
			return config.Usagef("%s is not there; run make build, in the repository's folder", f.coordinator)
		}
		r := runner{coordinator: f.coordinator, job: s.Job, measure: s.Measure, results: f.results, folder: f.folder, messages: cmd.ErrOrStderr()}
		if err := r.all(ctx, tasks); err != nil {
			return err
		}
	}
	have, err := load(f.results)
	if err != nil {
		return err
	}
	table := s.table(tasks, have, f.rows)
	if f.page != "" {
		return write(f.page, name, table)
	}
	_, err = fmt.Fprint(cmd.OutOrStdout(), table)
	return err
}

// tasks are the runs of a sweep with the images and the teacher that the flags name.
func (f flags) tasks(ctx context.Context, s *sweep) ([]task, error) {
	only, err := regexp.Compile(f.only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	for _, seed := range f.seeds {
		if seed < 1 || seed > s.Seeds {
			return nil, fmt.Errorf("--seeds: there is no seed %d; the sweep file has 1 to %d", seed, s.Seeds)
		}
	}
	if f.images != "" {
		if f.data, err = s.packFolds(ctx, f.images, f.folder); err != nil {
			return nil, err
		}
	}
	var sets []string
	if f.data != "" {
		folder, err := filepath.Abs(f.data)
		if err != nil {
			return nil, err
		}
		sets = []string{"dataset.train=" + filepath.Join(folder, "train"), "dataset.test=" + filepath.Join(folder, "test")}
	}
	if f.teacher != "" {
		if !weights.Name(f.teacher) && !hubref.Explicit(f.teacher) && !strings.Contains(f.teacher, "://") { // the job would look for it in its own folder
			if f.teacher, err = filepath.Abs(f.teacher); err != nil {
				return nil, err
			}
		}
		sets = append(sets, "teacher.model="+f.teacher)
	}
	s.teacher = f.teacher
	tasks, err := s.tasks(only, sets)
	if err != nil {
		return nil, err
	}
	if len(f.seeds) > 0 {
		tasks = slices.DeleteFunc(tasks, func(t task) bool { return !slices.Contains(f.seeds, t.seed) })
	}
	for i, t := range tasks {
		if err := tasks[i].readInputs(ctx); err != nil {
			return nil, fmt.Errorf("setting %s: %w", t.setting, err)
		}
	}
	return tasks, nil
}
