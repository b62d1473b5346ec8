package command

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/worker/inspection"
)

func verifyCommand() *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify RUN|STUDENT",
		Short: "Check the SHA-256 of a student's weights, and show their provenance",
		Long: "Verify computes the SHA-256 of a student's weights and compares it with the values recorded in config.json, in\n" +
			"the metadata of model.safetensors and in the run's summary.json. It exits with code 1 if they differ.\n\n" +
			"The hash covers model.safetensors followed by prior.safetensors, without their metadata. It is the hash that a\n" +
			"run prints when it finishes. Students from older versions do not record it, so give their RUN instead.\n\n" +
			"For a transformers or timm model, verify computes the digest that heads and galleries refer to, and compares it\n" +
			"with the head in the model's folder.",
		Example: "  worker verify runs/one\n" +
			"  worker verify s3://models/student --json",
		Args: config.Args(1, "the folder of a run or of a student"),
		RunE: func(cmd *cobra.Command, args []string) error {
			v, err := inspection.Verify(cmd.Context(), console(cmd), args[0])
			if v == nil {
				return err
			}
			out := cmd.OutOrStdout()
			if asJSON {
				return errors.Join(json.NewEncoder(out).Encode(v), err)
			}
			printVerified(out, v)
			return err
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func printVerified(w io.Writer, v *inspection.Verified) {
	said := "nothing beside it says what it should be"
	if len(v.Agreed) > 0 {
		said = "as said by " + strings.Join(v.Agreed, ", ")
	}
	row := func(name string, value any) { fmt.Fprintf(w, "%-15s %v\n", name, value) }
	row("weights_sha256", v.Weights)
	if len(v.Faults) == 0 {
		row("", said)
	}
	for _, f := range v.Faults {
		row("fault", f)
	}
	p := v.Provenance
	if p == nil {
		row("provenance", "config.json names none")
		return
	}
	row("job", p.Job)
	row("dataset", p.Dataset)
	if p.Teacher != "" {
		row("teacher", p.Teacher)
	}
	row("step", p.Step)
	row("seed", p.Seed)
	row("moving average", map[bool]string{true: "yes", false: "no, the raw weights"}[p.Average])
	row("kernel", p.Kernel)
	row("code version", p.CodeVersion)
}
