package sweep

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"strings"

	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
)

// Options are the flags of `bench sweep`, which describes them.
type Options struct {
	Images, Data, Teacher, Folder, Only string
	Table                               bool
}

const coordinator = "bin/coordinator"

// Run trains what is missing from a sweep file's results, and writes their table to out.
func (o Options) Run(ctx context.Context, file string, out, messages io.Writer) error {
	s, err := open(file)
	if err != nil {
		return err
	}
	tasks, err := o.tasks(ctx, s)
	if err != nil {
		return err
	}
	r := runner{job: s.Job, measure: s.Measure, results: strings.TrimSuffix(file, filepath.Ext(file)) + ".jsonl", folder: o.Folder, messages: messages}
	if !o.Table {
		if !exists(coordinator) {
			return fmt.Errorf("%s is missing; run make build in the repository's folder", coordinator)
		}
		if err := r.all(ctx, tasks); err != nil {
			return err
		}
	}
	have, err := load(r.results)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(out, s.table(tasks, have))
	return err
}

// tasks are the runs of a sweep with the images and the teacher that the flags name.
func (o Options) tasks(ctx context.Context, s *sweep) ([]task, error) {
	only, err := regexp.Compile(o.Only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}
	if o.Images != "" {
		if o.Data, err = s.packFolds(ctx, o.Images, o.Folder); err != nil {
			return nil, err
		}
	}
	var sets []string
	if o.Data != "" {
		folder, err := filepath.Abs(o.Data)
		if err != nil {
			return nil, err
		}
		sets = []string{"dataset.train=" + filepath.Join(folder, "train"), "dataset.test=" + filepath.Join(folder, "test")}
	}
	if o.Teacher != "" {
		if !lookup.Name(o.Teacher) && !hubref.Explicit(o.Teacher) && !strings.Contains(o.Teacher, "://") { // the job would look for it in its own folder
			if o.Teacher, err = filepath.Abs(o.Teacher); err != nil {
				return nil, err
			}
		}
		sets = append(sets, "teacher.model="+o.Teacher)
	}
	s.teacher = o.Teacher
	tasks, err := s.tasks(only, sets)
	if err != nil {
		return nil, err
	}
	for i, t := range tasks {
		if err := tasks[i].readInputs(ctx); err != nil {
			return nil, fmt.Errorf("setting %s: %w", t.setting, err)
		}
	}
	return tasks, nil
}
