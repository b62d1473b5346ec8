package command

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/preflight"
	"pupil/coordinator/run/local"
	"pupil/internal/cli/config"
	"pupil/internal/job"
)

func validateCommand() *cobra.Command {
	var overrides []string
	var asJSON, strict bool
	cmd := &cobra.Command{
		Use:   "validate JOB.yaml",
		Short: "Check a job file and its data, and list all errors with line numbers",
		Long: "Validate checks a job file, and its data if that is on this machine. Errors in the file exit with code 2.\n" +
			"Problems with the data are only warnings, since the job may be meant for other machines.",
		Example: "  pupil validate deploy/examples/fashion.yaml\n  pupil validate job.yaml --set lanes=16 --json\n" +
			"  pupil validate job.yaml --strict",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			spec, err := job.Load(args[0], overrides)
			if err != nil {
				return config.Usage(err)
			}
			data := preflight.Check(cmd.Context(), spec, strict)
			if len(data.Missing) == 0 && (strict || spec.Here()) {
				if refusal, err := local.Refusal(cmd.Context(), args[0], overrides); err == nil && refusal != "" && len(data.Faults) == 0 {
					data.Faults = append(data.Faults, refusal)
				}
			}
			warnings := slices.Concat(data.Missing, data.Faults, data.Warnings, spec.Warnings())
			if strict && len(warnings) > 0 {
				return config.Usagef("%s:\n%s", args[0], strings.Join(warnings, "\n"))
			}
			for _, w := range warnings {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning:", w)
			}
			if asJSON {
				e := json.NewEncoder(cmd.OutOrStdout())
				e.SetIndent("", "  ")
				return e.Encode(spec)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s is a valid job (digest %.12s)\n", args[0], spec.Digest())
			return nil
		},
	}
	cmd.Flags().StringArrayVar(&overrides, "set", nil, "override a job key, e.g. --set steps=40 (repeatable)")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the job with all defaults as JSON")
	cmd.Flags().BoolVar(&strict, "strict", false, "treat warnings as errors, and also check data in remote storage")
	return cmd
}
