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
	var dryRun, unused bool
	cmd := &cobra.Command{
		Use:   "delete RUN",
		Short: "Delete a run that has ended, with its files",
		Long: "Delete removes a run from the cluster, with its student, checkpoints, logs and the images that it kept. Uploaded\n" +
			"datasets and models, and stored features, go with the last run that uses them. Files that Pupil did not write\n" +
			"stay. This cannot be undone, so download the student first. If it is interrupted, repeat it.\n\n" +
			"Workers may have cached images and features on their own disks; coordinator cache --free removes them there.",
		Example: "  coordinator delete faces-1 --dry-run\n  coordinator delete faces-1\n  coordinator delete --unused",
		Args:    atMostOne("the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if unused == (len(args) > 0) {
				return config.Usagef("give either the name of a run, or --unused")
			}
			return f.use(func(c *api.Client) (err error) {
				var d *api.Deletion
				if unused {
					d, err = c.DeleteUnused(cmd.Context(), dryRun)
				} else {
					d, err = c.Delete(cmd.Context(), args[0], dryRun)
				}
				switch {
				case err != nil:
					return err
				case f.json:
					err = printJSON(cmd.OutOrStdout(), d)
				default:
					err = printDeletion(cmd.OutOrStdout(), d)
				}
				if err == nil && d.NotFound && !d.DryRun {
					err = fmt.Errorf("run %s has left the list, but its files were not found, so none was deleted; if they have moved, delete them there", d.Run)
				}
				return err
			})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would be deleted")
	cmd.Flags().BoolVar(&unused, "unused", false, "instead of a run, delete the uploads and features that no run uses, including uploads in progress")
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
	if d.NotFound {
		return nil
	}
	what := "run " + d.Run
	if d.Run == "" {
		what = count(len(d.Removed), "unused folder")
	}
	_, err := fmt.Fprintf(w, "%s %s, which %s %s\n", deleted, what, freed, size(d.Bytes))
	return err
}
