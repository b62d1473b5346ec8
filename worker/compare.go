package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"pupil/coordinator/job"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/worker/setup"
	"pupil/worker/student"
	"pupil/worker/student/images"
	"pupil/worker/student/measure"
	"pupil/worker/student/report"
)

// contender is a network that is measured.
type contender struct {
	role, from string
	model      *student.Model
}

// compareRun measures a run's student and teacher on the images of its job.
func (j *evalRequest) compareRun(cmd *cobra.Command, opened *setup.Job, trained storage.Bucket) error {
	test, err := opened.OpenTest(cmd.Context())
	if err != nil {
		return err
	}
	if test == nil {
		return config.Usagef("the run's job has no dataset.test; give the run's student folder instead, with --train and --test")
	}
	if len(test.Manifest().Classes) == 0 && opened.Spec.FitsHead() {
		return config.Usagef("the run's held-out images have no labels; give the run's student folder instead, with --train and --test")
	}
	m, err := student.Load(cmd.Context(), trained)
	if err != nil {
		return err
	}
	if m, err = m.Measured(cmd.Context()); err != nil {
		return err
	}
	all := []contender{{"student", m.Folder.URL(), m}}
	switch {
	case j.teacher != "":
		t, err := openModel(cmd, j.teacher)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", j.teacher, t})
	case opened.Teacher != nil:
		t, err := student.Teacher(opened)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", opened.Spec.Teacher.Model, t})
	}
	if skip(opened.Spec) {
		j.broken = job.BrokenSkip
	}
	train, judged := images.FromDataset(opened.Data, opened.Spec.Evaluate.Bank), images.FromDataset(test, 0)
	if opened.Spec.FitsHead() {
		labels, err := opened.Data.Labels(cmd.Context())
		if err != nil {
			return err
		}
		if slices.Max(labels) < 0 {
			return config.Usagef("--full and --html require labelled training images, and this run has none; give the student folder instead, with --train and --test")
		}
		train = train.Labelled()
	} else if train, err = onlyLabelled(cmd, train); err != nil {
		return err
	}
	missing, err := student.Missing(cmd.Context(), test, opened.Data)
	if err != nil {
		return err
	}
	if judged, err = onlyLabelled(cmd, judged); err != nil {
		return err
	}
	if len(missing) > 0 {
		judged = judged.As(train.Classes).Labelled()
	}
	r := report.Report{Title: opened.Spec.Name, Missing: missing}
	if j.html != "" {
		if r.Answers, err = j.verdictOf(cmd, opened, trained); err != nil {
			return err
		}
	}
	return j.measureAll(cmd, r, all, train, judged)
}

// verdictOf is what eval says of a run without --html, for the top of the page.
func (j *evalRequest) verdictOf(cmd *cobra.Command, opened *setup.Job, trained storage.Bucket) (*report.Answers, error) {
	r, err := student.EvaluateRun(cmd.Context(), opened, trained, student.EvaluateConfig{Threads: j.threads, Cache: j.cache})
	if err != nil || r.Verdict == nil || r.Classifier.Accuracy == nil {
		return &report.Answers{}, err
	}
	return &report.Answers{Range: r.Classifier.Range, Findings: r.Verdict.Findings[1:], Next: r.Verdict.Next}, nil // the first one is the accuracy
}

// compare measures a student, and a teacher if there is one, on images of the user's.
func (j *evalRequest) compare(cmd *cobra.Command, from string) error {
	if len(j.train) == 0 || len(j.test) == 0 || slices.Contains(j.test, "-") {
		return config.Usagef("--train and --test are both required, and neither can be standard input")
	}
	m, err := openLikeHead(cmd, from)
	if err != nil {
		return err
	}
	all := []contender{{"student", from, m}}
	if published(m) {
		all[0].role = "model"
	}
	if j.teacher != "" {
		t, err := openModel(cmd, j.teacher)
		if err != nil {
			return err
		}
		all = append(all, contender{"teacher", j.teacher, t})
	}
	train, err := j.openSplit(cmd, j.train, false)
	if err != nil {
		return err
	}
	defer train.Close() // temporary files only
	test, err := j.openSplit(cmd, j.test, true)
	if err != nil {
		return err
	}
	defer test.Close()
	r := report.Report{Title: from}
	if j.html != "" {
		r.Answers = &report.Answers{}
	}
	return j.measureAll(cmd, r, all, train, test)
}

// openSplit finds the labelled images to fit classifiers on, or those to test them on. The set must be closed.
func (j *evalRequest) openSplit(cmd *cobra.Command, args []string, test bool) (*images.Set, error) {
	set, err := openImages(cmd, args, &j.labels, images.Options{SourceOptions: dataset.SourceOptions{Loose: true}, GuessNames: true, Test: test})
	if err != nil {
		return nil, err
	}
	labelled, err := onlyLabelled(cmd, set)
	if err != nil {
		return nil, errors.Join(err, set.Close())
	}
	return labelled, nil
}

// measureAll measures networks on the same images and reports it.
func (j *evalRequest) measureAll(cmd *cobra.Command, r report.Report, all []contender, train, test *images.Set) error {
	r.Classes = train.Classes
	if len(r.Classes) < 2 {
		return config.Usagef("the training images have %s; a comparison needs two or more", plural.Count(len(r.Classes), "class"))
	}
	for _, class := range test.Classes {
		if !slices.Contains(train.Classes, class) {
			return config.Usagef("the test images have the class %q, but the training images do not", class)
		}
	}
	test = test.As(train.Classes)
	for _, c := range all {
		n, err := j.measure(cmd, c, train, test, &r)
		if err != nil {
			return fmt.Errorf("%s: %w", c.role, err)
		}
		r.Networks = append(r.Networks, *n)
	}
	r.Cached = j.runner.Cached
	if j.html != "" {
		if err := disk.Write(j.html, 0o644, func(w io.Writer) error { return r.HTML(w) }); err != nil {
			return err
		}
	}
	if j.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(r)
	}
	if err := r.Text(cmd.OutOrStdout()); err != nil {
		return err
	}
	if j.html != "" {
		fmt.Fprintf(cmd.OutOrStdout(), "\nwrote the report to %s\n", j.html)
	}
	return nil
}

// examine computes a network's features, and counts the images in the report.
func (j *evalRequest) examine(cmd *cobra.Command, c contender, train, test *images.Set, r *report.Report) (x examined, err error) {
	x.model = c.model
	if r.Answers != nil && c.role != "teacher" {
		if x.classifier, err = c.model.Present(cmd.Context()); err != nil { // first, since a head can change the preparation
			return x, err
		}
	}
	var left, also int
	if x.learn, left, err = j.collect(cmd, c.model, train); err != nil {
		return x, err
	}
	if x.judged, also, err = j.collect(cmd, c.model, test); err != nil {
		return x, err
	}
	for _, f := range []student.Features{x.learn, x.judged} {
		if i := slices.Index(f.Labels, -1); i >= 0 {
			return x, config.Usagef("%s has no class; put each class into a folder of its own", f.Names[i])
		}
	}
	r.Train, r.Test, r.Skipped = len(x.learn.Labels), len(x.judged.Labels), left+also
	if c.role != "student" {
		return x, nil
	}
	t, err := c.model.Training(cmd.Context())
	if errors.Is(err, student.ErrNoTraining) {
		return x, nil
	}
	if err == nil {
		x.seen, r.Seen = t.Images, t.Images.Count(x.judged.Sums)
	}
	return x, err
}

func (j *evalRequest) measure(cmd *cobra.Command, c contender, train, test *images.Set, r *report.Report) (*report.Network, error) {
	x, err := j.examine(cmd, c, train, test, r)
	if err != nil {
		return nil, err
	}
	n, learn, judged := report.Describe(c.role, c.from, c.model.Network), x.learn, x.judged
	n.Config = c.model.Config.Config
	if r.Answers != nil && c.role != "teacher" {
		if err := j.answer(cmd.Context(), x, test, r); err != nil {
			return nil, err
		}
	}
	names := c.model.Config.Classes // the same ones, perhaps in another order
	places := images.Match(train.Classes, names)
	own := judged.Outputs > 0 && len(names) == len(places) && !slices.Contains(places, -1)
	if own {
		judged = judged.Reorder(places)
	}
	n.Measures, err = measure.Of(learn, judged, measure.Config{Classes: train.Classes, Threads: j.threads, Own: own})
	if err != nil || !j.corruptions {
		return &n, err
	}
	if c.model.Config.Transformer.Depth > 0 && !cmd.Flags().Changed("corruptions") {
		fmt.Fprintf(cmd.ErrOrStderr(), "note: the %s was not evaluated under corruptions, which takes %d more passes over the test images; "+
			"use --corruptions to include them\n",
			c.role, len(measure.Corruptions()))
		return &n, nil
	}
	return &n, n.Measures.Robust(cmd.Context(), c.model, test, student.StreamConfig{
		Batch: j.batchOf(cmd, c.model), Threads: j.threads, SkipBroken: j.broken == job.BrokenSkip,
	})
}
