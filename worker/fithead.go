package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/base/subset"
	"pupil/internal/cli/config"
	"pupil/internal/data/target"
	"pupil/internal/models/hubref"
	"pupil/internal/task"
	"pupil/storage/location"
	"pupil/worker/student"
)

// fitting is what the command was asked.
type fitting struct {
	use
	out     string
	holdout float64
	replace bool
	config  student.ProbeConfig
}

func fitHeadCommand() *cobra.Command {
	f := fitting{config: student.DefaultProbeConfig()}
	cmd := &cobra.Command{
		Use:   "fit-head STUDENT IMAGES...",
		Short: "Train a linear classifier on a model's features from labelled images",
		Long: "Fit-head trains a softmax classifier on the frozen features of labelled images, using L-BFGS. It saves the\n" +
			"classifier as " + student.HeadFile + " in the student's folder, tied to that student by its hash. The classes come\n" +
			"from the packed dataset or from the images' folders.\n\n" +
			"Some images are held out to measure accuracy, and the head is then refitted on all of them. Images that the\n" +
			"student was trained on are not used for measuring; if there are no others, the run's held-out images are used.\n" +
			"An existing classifier is kept if it does better on the same images.\n\n" +
			"With only one class, such as good parts, the head marks images that are unlike these as \"none of these\".\n\n" +
			"For tags or a number (see --task), it fits a ridge regression instead. Leave-one-out cross-validation gives its\n" +
			"score, and sets the tags' thresholds or the width of the ranges.\n\n" +
			"--out FOLDER/ writes a copy of the model with the head, which all commands can open, even offline. Any other\n" +
			"--out names a file for the head alone. For a hub model or a transformer, that name must end in .safetensors.\n\n" +
			imagesHelp,
		Example: "  worker fit-head runs/one/student photos/            # photos/cat/1.jpg, photos/dog/2.jpg, ...\n" +
			"  worker fit-head hf://facebook/dinov2-small photos/ --out my-model/\n" +
			"  worker fit-head hf://facebook/dinov2-small photos/ --task tags --labels tags.csv --out tagger/\n" +
			"  worker fit-head runs/one/student faces/ --balance --holdout 0.2 --json\n" +
			"  worker fit-head runs/one/student deploy/examples/fashion-mnist/train --out fashion-head.safetensors",
		Args: atLeast(2, "a student's folder and labelled images"),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0], args[1:]) },
	}
	f.flags(cmd)
	flags := cmd.Flags()
	f.labels.AddTask(flags)
	flags.StringVar(&f.out, "out", "", "folder for the model with its head, or file for the head alone; may be a URL\n"+
		"(default: "+student.HeadFile+" in the student's folder)")
	flags.Float64Var(&f.holdout, "holdout", 0.1, "fraction of each class to hold out for measuring accuracy (0: none)")
	flags.Float64Var(&f.config.C, "c", f.config.C, "inverse regularisation strength (default: chosen by cross-validation)")
	flags.BoolVar(&f.replace, "replace", false, "replace the existing classifier even if it is better")
	flags.IntVar(&f.config.Iterations, "iterations", f.config.Iterations, "maximum number of iterations")
	flags.BoolVar(&f.config.Balanced, "balance", false, "weight the classes equally, however many images they have")
	return cmd
}

func (f *fitting) run(cmd *cobra.Command, from string, args []string) error {
	if err := f.use.check(); err != nil {
		return err
	}
	if err := f.config.Validate(); err != nil {
		return config.Usage(err)
	}
	if !(f.holdout >= 0 && f.holdout <= 0.9) {
		return config.Usagef("--holdout is %v; give 0 to 0.9", f.holdout)
	}
	m, err := openLikeHead(cmd, from)
	if err != nil {
		return err
	}
	place, err := f.place(cmd, m)
	if err != nil {
		return err
	}
	set, printed, err := f.open(cmd, args)
	if err != nil {
		return err
	}
	defer set.Close() // temporary files only
	if set.Task != "" {
		return f.fitTargets(cmd, m, set, place)
	}
	if !printed && len(set.Classes) > 0 {
		if err := printClasses(cmd, set); err != nil {
			return err
		}
	}
	if len(set.Classes) == 0 {
		return config.Usagef("the images have no classes; put each class in its own folder, even if there is only one, or use --labels")
	}
	if set, err = onlyLabelled(cmd, set); err != nil {
		return err
	}
	features, skipped, err := f.collect(cmd, m, set)
	if err != nil {
		return err
	}
	for i, label := range features.Labels {
		if label < 0 {
			return config.Usagef("%s has no class; put each class into a folder of its own", features.Names[i])
		}
	}
	if !cmd.Flags().Changed("c") {
		f.config.C = 0
	}
	fit, err := m.Fit(cmd.Context(), features, set.Classes, student.FitConfig{
		Probe: f.config, Holdout: f.holdout, Threads: f.threads,
		Stream: student.StreamConfig{Batch: f.batch, Threads: f.threads, SkipBroken: true},
	})
	if errors.Is(err, student.ErrSingle) {
		return config.Usagef("the images have 1 class, %q: %v; add more, or a second class", set.Classes[0], err)
	} else if err != nil {
		return err
	}
	summary := summarise(fit, features, set.Classes)
	summary.File, summary.Skipped, summary.published = place.name, skipped, published(m)
	summary.Lost = lostClasses(cmd, m, set.Classes)
	summary.Kept = fit.Rival.Better() && !f.replace && f.out == ""
	if !summary.Kept {
		if err := place.save(cmd.Context(), fit.Head); err != nil {
			return err
		}
	}
	summary.Student = fit.Head.Student
	if f.json {
		return json.NewEncoder(cmd.OutOrStdout()).Encode(summary)
	}
	return summary.print(cmd.OutOrStdout())
}

// lostClasses returns those that the model's present classifier has and a new head lacks, and warns of them. A head that shares no class with it is
// meant for something else.
func lostClasses(cmd *cobra.Command, m *student.Model, classes []string) []string {
	const listed = 8
	present, err := m.Present(cmd.Context())
	if err != nil || present == nil || present.Task().Name() == target.Number || present.Own() && m.Config.Provenance == nil {
		return nil
	}
	lost := subset.Without(present.Classes, classes)
	if len(lost) == 0 || len(lost) == len(present.Classes) {
		return nil
	}
	advice := "give images of every class"
	if m.Config.Provenance != nil {
		advice += ", or use coordinator update"
	}
	printLine(cmd)(fmt.Sprintf("warning: the new head cannot predict %s, which the present classifier can; %s", task.Some(lost, listed), advice))
	return lost
}

// headPlace is where a head goes.
type headPlace struct {
	name string // for the user
	save func(context.Context, *student.Head) error
}

// place is next to the model, or the file or folder of --out. It is checked before any image is computed.
func (f *fitting) place(cmd *cobra.Command, m *student.Model) (headPlace, error) {
	b, key, name := m.Folder, student.HeadFile, m.Folder.URL()+"/"+student.HeadFile
	switch {
	case f.out == "" && hubref.Explicit(m.Folder.URL()):
		return headPlace{}, config.Usagef("models on the Hugging Face hub are read-only; use --out FOLDER to save a copy with the head")
	case f.out != "" && f.toFolder(m):
		return f.folder(cmd, m)
	case f.out != "":
		var err error
		if b, key, err = openObject(cmd, f.out); err != nil {
			return headPlace{}, err
		}
		name = f.out
	}
	return headPlace{name, func(ctx context.Context, h *student.Head) error { return h.Save(ctx, b, key) }}, nil
}

// toFolder reports whether --out names a folder. For the models that the releases open, any other name must stay that of a head's file.
func (f *fitting) toFolder(m *student.Model) bool {
	return isFolder(f.out) || os.IsPathSeparator(f.out[len(f.out)-1]) || published(m) && !strings.HasSuffix(f.out, ".safetensors")
}

func (f *fitting) folder(cmd *cobra.Command, m *student.Model) (headPlace, error) {
	url, err := location.FromPath(f.out)
	if err != nil {
		return headPlace{}, config.Usagef("--out: %w", err)
	}
	b, err := location.Open(cmd.Context(), url)
	if err != nil {
		return headPlace{}, config.Usagef("--out: %w", err)
	}
	plan, err := m.PlanCopy(cmd.Context(), b)
	if errors.Is(err, student.ErrOccupied) {
		return headPlace{}, config.Usagef("--out: %w", err)
	}
	if err != nil {
		return headPlace{}, err
	}
	return headPlace{strings.TrimRight(f.out, `/\`) + "/" + student.HeadFile, plan.Write}, nil
}

// published recognises a model of the hub or a transformer, which no run has trained.
func published(m *student.Model) bool {
	return hubref.Explicit(m.Folder.URL()) || m.Config.Transformer.Depth > 0
}
