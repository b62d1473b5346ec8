package command

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/net/nn"
	"pupil/worker/inspection"
	"pupil/worker/optim"
)

func inspectCommand() *cobra.Command {
	architectures := strings.Join(nn.Architectures(), ", ")
	var i inspection.Options
	var asJSON, asCard bool
	cmd := &cobra.Command{
		Use:   "inspect MODEL|JOB.yaml",
		Short: "Show a network's layers, compute cost and memory use",
		Long: "Inspect prints a network's layers with their output shape, parameters, multiply-adds and bytes per image, and\n" +
			"the memory planned for training and inference. Given a job, it shows the student and the teacher at the batch\n" +
			"size of one lane. For a model, it adds the identifier, the starting weights, the teachers and their licences.\n\n" +
			"MODEL is a model's folder or URL, hf://OWNER/NAME, a weights file, or the name of an architecture:\n" +
			architectures + ".",
		Example: "  pupil inspect mobilenet_v2 --width 0.5 --size 96 --outputs 10 --batch 32\n" +
			"  pupil inspect deploy/examples/fashion-teacher\n" +
			"  pupil inspect deploy/examples/fashion.yaml --json",
		Args: config.Args(1, "a model's folder, an architecture, or a job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if i.Batch < 1 && cmd.Flags().Changed("batch") {
				return config.Usagef("--batch is %d; it must be at least 1", i.Batch)
			}
			if asCard && asJSON {
				return config.Usagef("--card prints Markdown, so it does not go with --json; leave one out")
			} else if asCard {
				text, err := inspection.Card(cmd.Context(), console(cmd), args[0])
				if err == nil {
					_, err = cmd.OutOrStdout().Write(text)
				}
				return err
			}
			i.DesignFlags = changed(cmd, "width", "outputs", "size", "channels", "projection")
			reports, err := inspection.Networks(cmd.Context(), console(cmd), args[0], i)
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
	f.Float64Var(&i.Network.Width, "width", 1, "width multiplier, for an architecture")
	f.IntVar(&i.Network.Outputs, "outputs", 1000, "number of logits, for an architecture (0: no classifier)")
	f.IntVar(&i.Network.Size, "size", 224, "input height and width, for an architecture")
	f.IntVar(&i.Network.Channels, "channels", 3, "input channels (1 or 3), for an architecture")
	f.IntVar(&i.Network.Projection, "projection", 0, "width of the projection of the pooled features, for an architecture (0: none)")
	f.IntVar(&i.Batch, "batch", 0, "images per lane (default: the job's, or 16)")
	f.StringVar(&i.Optimizer, "optimizer", "",
		"optimiser: "+strings.Join(optim.Names(), ", ")+" (default: the job's, or adamw)")
	f.StringArrayVar(&i.Overrides, "set", nil, "override a job key, e.g. --set lanes=2 (repeatable)")
	f.BoolVar(&i.Int8, "int8", false, "measure how much teacher.quantized changes the teacher's features, on a sample of the job's images")
	f.BoolVar(&asJSON, "json", false, "print the networks as a JSON list")
	f.BoolVar(&asCard, "card", false, "print the model's card, as its README.md has it unless you have edited that")
	return cmd
}
