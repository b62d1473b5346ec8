package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/job"
	"pupil/internal/app/dryrun"
	"pupil/internal/cli/config"
	"pupil/internal/models/hubref"
	"pupil/storage/pretrained"
	"pupil/storage/weights"
	"pupil/worker/inspect"
	"pupil/worker/model"
	"pupil/worker/nn"
	"pupil/worker/optim"
	"pupil/worker/student"
)

// inspection is what the command was asked.
type inspection struct {
	network   nn.Config // of an architecture
	batch     int       // 0: not given
	optimizer string    // "": not given
	overrides []string
	int8      bool
	caching
}

// designFlags describe an architecture; a folder and a job have their own.
var designFlags = []string{"width", "outputs", "size", "channels", "projection"}

func inspectCommand() *cobra.Command {
	architectures := strings.Join(nn.Architectures(), ", ")
	var i inspection
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "inspect MODEL|JOB.yaml",
		Short: "Show a network's layers, compute cost and memory use",
		Long: "Inspect prints a network's layers with their output shape, parameters, multiply-adds and bytes per image, and\n" +
			"the memory planned for training and inference. Given a job, it shows the student and the teacher at the batch\n" +
			"size of one lane.\n\n" +
			"MODEL is a model's folder or URL, hf://OWNER/NAME, a weights file, or the name of an architecture:\n" +
			architectures + ".",
		Example: "  worker inspect mobilenet_v2 --width 0.5 --size 96 --outputs 10 --batch 32\n" +
			"  worker inspect deploy/examples/fashion-teacher\n" +
			"  worker inspect deploy/examples/fashion.yaml --json",
		Args: config.Args(1, "a model's folder, an architecture, or a job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if i.batch < 1 && cmd.Flags().Changed("batch") {
				return config.Usagef("--batch is %d; it must be at least 1", i.batch)
			}
			reports, err := i.reports(cmd, args[0])
			if err != nil {
				return err
			}
			if asJSON {
				return json.NewEncoder(cmd.OutOrStdout()).Encode(reports)
			}
			for n, r := range reports {
				if n > 0 {
					fmt.Fprintln(cmd.OutOrStdout())
				}
				if err := r.Print(cmd.OutOrStdout()); err != nil {
					return err
				}
			}
			return nil
		},
	}
	f := cmd.Flags()
	f.Float64Var(&i.network.Width, "width", 1, "width multiplier, for an architecture")
	f.IntVar(&i.network.Outputs, "outputs", 1000, "number of logits, for an architecture (0: no classifier)")
	f.IntVar(&i.network.Size, "size", 224, "input height and width, for an architecture")
	f.IntVar(&i.network.Channels, "channels", 3, "input channels (1 or 3), for an architecture")
	f.IntVar(&i.network.Projection, "projection", 0, "width of the projection of the pooled features, for an architecture (0: none)")
	f.IntVar(&i.batch, "batch", 0, "images per lane (default: the job's, or 16)")
	f.StringVar(&i.optimizer, "optimizer", "",
		"optimiser: "+strings.Join(optim.Names(), ", ")+" (default: the job's, or adamw)")
	f.StringArrayVar(&i.overrides, "set", nil, "override a job key, e.g. --set lanes=2 (repeatable)")
	f.BoolVar(&i.int8, "int8", false, "measure how much teacher.quantized changes the teacher's features, on a sample of the job's images")
	f.BoolVar(&asJSON, "json", false, "print the networks as a JSON list")
	return cmd
}

// reports distinguishes between a job, an architecture and a folder.
func (i *inspection) reports(cmd *cobra.Command, what string) ([]*inspect.Report, error) {
	suffix := filepath.Ext(what)
	isJob, isName := suffix == ".yaml" || suffix == ".yml", slices.Contains(nn.Architectures(), what)
	for _, flag := range designFlags {
		if cmd.Flags().Changed(flag) && !isName {
			return nil, config.Usagef("--%s applies only to an architecture, and %s is not one; remove it, or choose one of %s",
				flag, what, strings.Join(nn.Architectures(), ", "))
		}
	}
	if len(i.overrides) > 0 && !isJob {
		return nil, config.Usagef("--set requires a job file, and %s is not one", what)
	}
	if i.int8 && !isJob {
		return nil, config.Usagef("--int8 requires a job file, and %s is not one", what)
	}
	switch {
	case isJob:
		return i.ofJob(cmd, what)
	case isName:
		i.network.Architecture = what
		n, err := nn.New(i.network)
		if err != nil {
			return nil, config.Usage(err)
		}
		return i.ofNetwork(n)
	default:
		return i.ofFolder(cmd, what)
	}
}

// ofNetwork reports a network as a student whose loss sees the logits, or without these the projection or the pooled
// features.
func (i *inspection) ofNetwork(n *nn.Network) ([]*inspect.Report, error) {
	c := inspect.Config{Batch: cmp.Or(i.batch, 16), Outputs: []nn.Output{nn.Pooled}, Optimizer: cmp.Or(i.optimizer, optim.AdamW)}
	for _, o := range []nn.Output{nn.Projection, nn.Logits} {
		if n.Width(o) > 0 {
			c.Outputs[0] = o
		}
	}
	if n.Config().Transformer.Depth > 0 { // which is not trained
		c.Outputs = nil
	}
	r, err := inspect.Of(n, c)
	return []*inspect.Report{r}, config.Usage(err)
}

func (i *inspection) ofFolder(cmd *cobra.Command, what string) ([]*inspect.Report, error) {
	m, err := model.Open(cmd.Context(), what, weights.Options{Progress: pretrained.Lines(printLine(cmd))})
	if err != nil && hubref.Explicit(what) {
		return nil, config.Usage(err)
	}
	if err != nil {
		return nil, config.Usagef("%s is not a job (.yaml), an architecture (%s) or a model's folder or file: %w",
			what, strings.Join(nn.Architectures(), ", "), err)
	}
	if size := student.HeadSize(cmd.Context(), m.Folder, cmp.Or(m.Revised, m.Digest)); size > 0 {
		if err := m.Resize(size); err != nil {
			return nil, err
		}
	}
	reports, err := i.ofNetwork(m.Network)
	if err == nil {
		reports[0].Licence = m.Licence
	}
	return reports, err
}

func (i *inspection) ofJob(cmd *cobra.Command, what string) ([]*inspect.Report, error) {
	spec, err := job.LoadWith(what, i.overrides)
	if err != nil {
		return nil, config.Usage(err)
	}
	j, err := dryrun.Open(cmd.Context(), spec)
	if err != nil {
		return nil, err
	}
	reports, err := j.Networks(i.batch, i.optimizer)
	if err != nil || !i.int8 {
		return reports, config.Usage(err)
	}
	if j.Teacher == nil {
		return nil, config.Usagef("--int8 measures a job's teacher, and %s has none", what)
	}
	if reports[1].Change, err = j.QuantizedChange(cmd.Context()); err != nil {
		return nil, err
	}
	i.count(reports[1].Change.Cached, printLine(cmd))
	return reports, nil
}
