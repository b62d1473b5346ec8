//go:build !unix

package command

import (
	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
)

// chaosCommand says where the command is: it stops and kills processes as Unix systems do.
func chaosCommand() *cobra.Command {
	return &cobra.Command{
		Use: "chaos JOB.yaml", Short: "Inject faults into a run (Linux and other Unix systems only)", DisableFlagParsing: true,
		RunE: func(*cobra.Command, []string) error { return config.Usagef("chaos needs Linux or another Unix system") },
	}
}
