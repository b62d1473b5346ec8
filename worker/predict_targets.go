package main

import (
	"bytes"
	"fmt"

	"github.com/spf13/cobra"

	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// plotFile is the plot of predicted against true values, in the folder of --draw.
const plotFile = "predicted.svg"

// onlyForClasses refuses flags that do not apply to another task.
func onlyForClasses(cmd *cobra.Command, t task.Task, flags ...string) error {
	for _, name := range flags {
		if t != tasks.Default && cmd.Flags().Changed(name) {
			return config.Usagef("--%s does not apply to the task %s; leave it out", name, t.Name())
		}
	}
	return nil
}

// onlyForFeatures refuses flags that do not apply to a student for masks or boxes. --head own is what it uses anyway.
func onlyForFeatures(cmd *cobra.Command, m *student.Model, flags ...string) error {
	for _, name := range flags {
		if f := cmd.Flags().Lookup(name); m.Dense() && f.Changed && (name != "head" || f.Value.String() != "own") {
			return config.Usagef("--%s does not apply to the task %s; leave it out", name, m.Config.Task)
		}
	}
	return nil
}

// checkTask refuses the flags that make no sense for the model's task.
func (p *prediction) checkTask(cmd *cobra.Command, t task.Task) error {
	if t.Name() == target.Boxes && cmd.Flags().Changed("threshold") && p.options.Threshold == 0 {
		return config.Usagef("--threshold is 0, which every cell of the map reaches; give a higher one, such as 0.02")
	}
	if t.Name() != target.Tags && t.Name() != target.Boxes {
		return onlyForClasses(cmd, t, "top", "threshold")
	}
	if cmd.Flags().Changed("threshold") && p.options.Threshold == 0 {
		return config.Usagef("--threshold is 0, which every tag reaches; give a higher one, or use --json for all scores")
	}
	return onlyForClasses(cmd, t, "top")
}

// openFor finds every image, and reads the labels for a model's task where there are any.
func openFor(cmd *cobra.Command, t task.Task, args []string, l *config.Labels) (*images.Set, error) {
	o := everyImage(t == tasks.Default)
	if t != tasks.Default {
		o.Task = t.Name()
	}
	return openImages(cmd, args, l, o)
}

// qualifyScore says why the labelled images with these checksums have no score, or how many of them the head, which may be nil, was fitted to.
func qualifyScore(cmd *cobra.Command, h *student.Head, score task.Score, sums []string) {
	if score.Images == 0 && len(sums) > 0 {
		printNotes(cmd, []string{plain.Text(score.Text)})
	} else if h != nil && h.Fitted.Count(sums) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "the head was fitted to %d of them, so expect worse results on new images\n", h.Fitted.Count(sums))
	}
}

// plot saves the scorer's plot next to the drawings, if there are both.
func (o *predictionOutput) plot(cmd *cobra.Command, scorer task.Scorer) error {
	plotter, ok := scorer.(task.Plotter)
	if !ok || o.drawings == nil || scorer.Score().Images == 0 {
		return nil
	}
	var svg bytes.Buffer
	if err := plotter.Plot(&svg); err != nil {
		return err
	}
	file, err := o.drawings.store(cmd.Context(), plotFile, svg.Bytes())
	if err != nil {
		return fmt.Errorf("--draw: %w", err)
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "%s: predicted against true values\n", file)
	return nil
}
