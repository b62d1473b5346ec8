package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/plan"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
)

// resultsFile has a line for each result. The tables and the plot of the README and the manual are generated from it.
const resultsFile = "docs/results.jsonl"

// subject says what was measured. A new result replaces the one with the same subject and machine.
type subject struct {
	Task     string  `json:"task"`
	Dataset  string  `json:"dataset"`
	Given    string  `json:"given"`
	Minutes  float64 `json:"minutes"`             // that one machine was allowed
	Untaught bool    `json:"untaught,omitempty"`  // by --teacher none
	Machines int     `json:"machines,omitempty"`  // of an emulated cluster
	SameWork bool    `json:"same_work,omitempty"` // which was given the single machine's teacher, pixels, views and epochs
	Peer     string  `json:"peer,omitempty"`      // the other program that has the score, in Markdown
	Model    string  `json:"model,omitempty"`     // of a run with --best: student, cascade or teacher
	Limited  bool    `json:"limited,omitempty"`   // that run also had a --max-ms
}

// result is one run.
type result struct {
	subject
	Score    string  `json:"score"`
	Seconds  float64 `json:"seconds,omitempty"`
	Forecast float64 `json:"forecast,omitempty"` // of the Seconds, by the single machine
	Epochs   float64 `json:"epochs,omitempty"`   // of a run with a Forecast
	GB       float64 `json:"gb,omitempty"`       // of memory, at the peak; on a cluster, in one worker
	MaxMS    float64 `json:"max_ms,omitempty"`   // of a Limited run
	MS       float64 `json:"ms,omitempty"`       // the processor time of worker predict for an image
	Share    float64 `json:"share,omitempty"`    // of a cascade: the test images that went to the teacher
	Teacher  string  `json:"teacher,omitempty"`
	Views    int     `json:"views,omitempty"`
	Recipe   string  `json:"recipe,omitempty"` // the task's fingerprint when the run was made
	Commit   string  `json:"commit,omitempty"`
	Machine  string  `json:"machine,omitempty"`
}

// record puts a result into a file, in place of an earlier one or else at the end.
func (r result) record(file string) error {
	_, err := recordLines(file, func(r, old result) bool { return old.subject == r.subject && old.Machine == r.Machine }, r)
	return err
}

// resultFlags say how a command scores its students, and under which names it records them.
type resultFlags struct {
	test, dataset, given, machine string
}

func (f *resultFlags) addTo(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.test, "test", "", "labelled images that measure each student afterwards (required)")
	cmd.Flags().StringVar(&f.dataset, "dataset", "", "record the results in "+resultsFile+" under this name")
	cmd.Flags().StringVar(&f.given, "given", "all labels", "what the training was given, as the tables say it")
	cmd.Flags().StringVar(&f.machine, "machine", "", "this machine's name in docs/benchmarks.md")
	cmd.MarkFlagsOneRequired("test")
	cmd.MarkFlagsRequiredTogether("dataset", "machine")
}

// describe scores the student of a training's folder.
func (f resultFlags) describe(ctx context.Context, t training, folder string, minutes float64) (result, error) {
	scored, err := scoreOn(ctx, filepath.Join(folder, wire.StudentFolder), f.test)
	return result{
		Task: t.task(), Dataset: f.dataset, Given: f.given, Minutes: minutes,
		Score: scored.Score, MS: scored.MS, Seconds: math.Round(t.Wall), GB: math.Round(float64(t.Memory)/1e8) / 10,
		Teacher: t.Init.Teacher, Views: t.Init.Views, Recipe: t.Recipe, Commit: t.Version, Machine: f.machine,
	}, err
}

// keep records a result if the flags ask for that.
func (f resultFlags) keep(r result) error {
	if f.dataset == "" {
		return nil
	}
	return r.record(resultsFile)
}

// keepModels records the models of a run with --best, given its student's result. The teacher of a cascade takes long, and is measured only if the run
// had no limit.
func (f resultFlags) keepModels(ctx context.Context, student result, t training) error {
	spec, err := job.Load(t.Init.Job, nil)
	if err != nil {
		return err
	}
	student.Model, student.Limited, student.MaxMS = job.BestStudent, spec.Evaluate.MaxMS > 0, spec.Evaluate.MaxMS
	folders := map[string]string{t.Choice.Chosen: t.Choice.Folder}
	if t.Choice.Chosen == job.BestCascade && !student.Limited {
		folders[job.BestTeacher] = filepath.Join(t.Choice.Folder, cascade.TeacherFolder)
	}
	err = f.keep(student)
	for _, model := range []string{job.BestCascade, job.BestTeacher} {
		if folders[model] == "" || err != nil {
			continue
		}
		r, scored := student, result{}
		if scored, err = scoreOn(ctx, folders[model], f.test); err == nil {
			r.Model, r.Score, r.MS, r.Share = model, scored.Score, scored.MS, scored.Share
			fmt.Printf("the %s: %s, in %g ms per image\n", model, r.Score, r.MS)
			err = f.keep(r)
		}
	}
	return err
}

func resultCommand() *cobra.Command {
	var (
		flags   resultFlags
		minutes float64
	)
	cmd := &cobra.Command{
		Use: "result -- IMAGES [FLAG]...", Short: "Run coordinator train with an empty cache, and score its student for the manual", Args: cobra.MinimumNArgs(1),
		Example: "  bench result --dataset cats --machine 'Zen 2' --minutes 5 --test cats/test -- cats/train --teacher none\n" +
			"  bench result --dataset cats --machine 'Zen 2' --given '10 labels per class' --test cats/test -- few --unlabelled others",
		RunE: func(cmd *cobra.Command, args []string) error {
			work, err := os.MkdirTemp("", "pupil-result-")
			if err != nil {
				return err
			}
			folder := filepath.Join(work, "run")
			t, err := trainOnce(cmd.Context(), folder, minutes, args...)
			if err != nil {
				return err
			}
			r, err := flags.describe(cmd.Context(), t, folder, minutes)
			if err != nil {
				return err
			}
			r.Untaught = strings.Contains(strings.Join(args, "=")+"=", "--teacher="+plan.None+"=")
			fmt.Printf("%s after %.0f seconds; the run is in %s\n", r.Score, r.Seconds, folder)
			if t.Choice == nil || t.Choice.Folder == "" {
				return flags.keep(r)
			}
			return flags.keepModels(cmd.Context(), r, t)
		},
	}
	cmd.Flags().Float64Var(&minutes, "minutes", 5, "time for coordinator train")
	flags.addTo(cmd)
	return cmd
}
