package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"pupil/coordinator/job"
	"pupil/internal/config"
	"pupil/internal/disk"
	"pupil/internal/plural"
	"pupil/storage"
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
func (j *judgement) compareRun(cmd *cobra.Command, opened *setup.Job, trained storage.Bucket) error {
	test, err := opened.OpenTest(cmd.Context())
	if err != nil {
		return err
	}
	if test == nil {
		return config.Usagef("the run's job has no dataset.test; name images with --train and --test, and the run's folder student")
	}
	m, err := student.Load(cmd.Context(), trained)
	if err != nil {
		return err
	}
	all := []contender{{"student", trained.URL(), m}}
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
			return config.Usagef("--full and --html need training images with labels, and this run has none; name the student's folder, with --train and --test")
		}
		train = train.Labelled()
	}
	missing, err := student.Missing(cmd.Context(), test, opened.Data)
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		judged = judged.As(train.Classes).Labelled()
	}
	return j.judge(cmd, report.Report{Title: opened.Spec.Name, Missing: missing}, all, train, judged)
}

// compare measures a student, and a teacher if there is one, on images of the user's.
func (j *judgement) compare(cmd *cobra.Command, from string) error {
	if len(j.train) == 0 || len(j.test) == 0 || slices.Contains(j.test, "-") {
		return config.Usagef("give both --train and --test, and neither on standard input")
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
	train, err := openImages(cmd, j.train)
	if err != nil {
		return err
	}
	test, err := openImages(cmd, j.test)
	if err != nil {
		return err
	}
	return j.judge(cmd, report.Report{Title: from}, all, train, test)
}

// judge measures networks on the same images and tells of it.
func (j *judgement) judge(cmd *cobra.Command, r report.Report, all []contender, train, test *images.Set) error {
	r.Classes = train.Classes
	if len(r.Classes) < 2 {
		return config.Usagef("the training images have %s; a comparison needs two or more", plural.Count(len(r.Classes), "class"))
	}
	for _, class := range test.Classes {
		if !slices.Contains(train.Classes, class) {
			return config.Usagef("the test images have the class %q, and the training images do not", class)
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
	r.Cached = j.cached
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
		fmt.Fprintf(cmd.OutOrStdout(), "\nthe page is %s\n", j.html)
	}
	return nil
}

func (j *judgement) measure(cmd *cobra.Command, c contender, train, test *images.Set, r *report.Report) (*report.Network, error) {
	n := report.Describe(c.role, c.from, c.model.Network)
	n.Config = c.model.Config.Config
	learn, left, err := j.collect(cmd, c.model, train)
	if err != nil {
		return nil, err
	}
	judged, also, err := j.collect(cmd, c.model, test)
	if err != nil {
		return nil, err
	}
	for _, f := range []student.Features{learn, judged} {
		if i := slices.Index(f.Labels, -1); i >= 0 {
			return nil, config.Usagef("%s has no class; put each class into a folder of its own", f.Names[i])
		}
	}
	r.Train, r.Test, r.Skipped = len(learn.Labels), len(judged.Labels), left+also
	if c.role == "student" {
		t, err := c.model.Training(cmd.Context())
		if err != nil && !errors.Is(err, student.ErrNoTraining) {
			return nil, err
		}
		if err == nil {
			r.Seen = t.Images.Count(judged.Sums)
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
		fmt.Fprintf(cmd.ErrOrStderr(), "note: the %s is not measured under corruptions, which computes the test images %d more times; --corruptions does it\n",
			c.role, len(measure.Corruptions()))
		return &n, nil
	}
	return &n, n.Measures.Robust(cmd.Context(), c.model, test, student.StreamConfig{
		Batch: j.batchOf(cmd, c.model), Threads: j.threads, SkipBroken: j.broken == job.BrokenSkip,
	})
}
