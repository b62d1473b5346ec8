package main

import (
	"encoding/json"
	"fmt"
	"runtime"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/ops/workercmd"
)

// describeCommand is how coordinator studio sorts and searches by words. It is not a promise to users, who have classify --classes.
func describeCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "describe MODEL",
		Short:  "Compute text embeddings for a JSON list of strings on standard input",
		Hidden: true,
		Args:   config.Args(1, "a model with a text tower"),
		RunE: func(cmd *cobra.Command, args []string) error {
			var texts []string
			if err := json.NewDecoder(cmd.InOrStdin()).Decode(&texts); err != nil {
				return config.Usage(fmt.Errorf("standard input is not a JSON list of texts: %w", err))
			}
			m, err := openStudent(cmd, args[0])
			if err != nil {
				return err
			}
			var d workercmd.Described
			if d.Vectors, d.Projected, err = m.Embed(cmd.Context(), texts, runtime.NumCPU()); err != nil {
				return err
			}
			return json.NewEncoder(cmd.OutOrStdout()).Encode(d)
		},
	}
}
