package command

import (
	"encoding/json"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/worker/heads"
)

// fitting is what the command was asked.
type fitting struct {
	use
	options heads.FitOptions
}

func fitHeadCommand() *cobra.Command {
	f := fitting{options: heads.FitOptions{Probe: model.DefaultProbeConfig()}}
	cmd := &cobra.Command{
		Use:   "fit-head STUDENT IMAGES...",
		Short: "Train a linear classifier on a model's features from labelled images",
		Long: "Fit-head trains a softmax classifier on the frozen features of labelled images, using L-BFGS. It saves the\n" +
			"classifier as " + model.HeadFile + " in the student's folder, tied to that student by its hash. The classes come\n" +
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
		Example: "  pupil fit-head runs/one/student photos/            # photos/cat/1.jpg, photos/dog/2.jpg, ...\n" +
			"  pupil fit-head hf://facebook/dinov2-small photos/ --out my-model/\n" +
			"  pupil fit-head hf://facebook/dinov2-small photos/ --task tags --labels tags.csv --out tagger/\n" +
			"  pupil fit-head runs/one/student faces/ --balance --holdout 0.2 --json\n" +
			"  pupil fit-head runs/one/student deploy/examples/fashion-mnist/train --out fashion-head.safetensors",
		Args: atLeast(2, "a student's folder and labelled images"),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, args[0], args[1:]) },
	}
	f.flags(cmd)
	flags := cmd.Flags()
	f.labels.AddTask(flags)
	flags.StringVar(&f.options.Out, "out", "", "folder for the model with its head, or file for the head alone; may be a URL\n"+
		"(default: "+model.HeadFile+" in the student's folder)")
	config.AddGroups(flags, &f.options.Groups)
	flags.Float64Var(&f.options.Holdout, "holdout", 0.1, "fraction of each class to hold out for measuring accuracy (0: none)")
	flags.Float64Var(&f.options.Probe.C, "c", f.options.Probe.C, "inverse regularisation strength (default: chosen by cross-validation)")
	flags.BoolVar(&f.options.Replace, "replace", false, "replace the existing classifier even if it is better, or has classes that the new one lacks")
	flags.IntVar(&f.options.Probe.Iterations, "iterations", f.options.Probe.Iterations, "maximum number of iterations")
	flags.BoolVar(&f.options.Probe.Balanced, "balance", false, "weight the classes equally, however many images they have")
	return cmd
}

func (f *fitting) run(cmd *cobra.Command, from string, args []string) error {
	r, err := f.start(cmd)
	if err != nil {
		return err
	}
	o := f.options
	if err := o.Probe.Validate(); err != nil {
		return config.Usage(err)
	}
	if !(o.Holdout >= 0 && o.Holdout <= 0.9) {
		return config.Usagef("--holdout is %v; give 0 to 0.9", o.Holdout)
	}
	o.ClassFlags, o.Command = changed(cmd, "holdout", "c", "iterations", "balance"), config.PublicCommand(cmd)
	if !cmd.Flags().Changed("c") {
		o.Probe.C = 0
	}
	m, err := openLikeHead(cmd, from)
	if err != nil {
		return err
	}
	fit, err := heads.Fit(cmd.Context(), r, m, args, o)
	if err != nil {
		return err
	}
	summary := summarise(fit)
	if f.json {
		return json.NewEncoder(r.Out).Encode(summary)
	}
	return summary.print(r.Out, inference.Published(m))
}
