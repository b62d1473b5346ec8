package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
)

func deleteCommand() *cobra.Command {
	var f clientFlags
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "delete RUN",
		Short: "Delete a run that has ended, with its files",
		Long: "Delete removes a run from the cluster, with its student, checkpoints and logs. Uploaded datasets and models, and\n" +
			"stored features, go with the last run that uses them. Files that Pupil did not write stay. This cannot be undone,\n" +
			"so download the student first. If it is interrupted, repeat it.",
		Example: "  coordinator delete faces-1 --dry-run\n  coordinator delete faces-1",
		Args:    config.Args(1, "the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				d, err := c.Delete(cmd.Context(), args[0], dryRun)
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), d)
				}
				return printDeletion(cmd.OutOrStdout(), d)
			})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would be deleted")
	f.add(cmd)
	return cmd
}

func printDeletion(w io.Writer, d *api.Deletion) error {
	deleted, kept, freed := "deleted", "kept", "freed"
	if d.DryRun {
		deleted, kept, freed = "would delete", "would keep", "would free"
	}
	for _, r := range d.Removed {
		fmt.Fprintf(w, "%s %s: %s, %s\n", deleted, plain.Line(r.Folder), count(r.Files, "file"), size(r.Bytes))
	}
	for _, text := range d.Kept {
		fmt.Fprintln(w, kept, plain.Line(text))
	}
	_, err := fmt.Fprintf(w, "%s run %s, which %s %s\n", deleted, d.Run, freed, size(d.Bytes))
	return err
}
