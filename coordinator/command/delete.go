package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/cli/config"
)

func deleteCommand() *cobra.Command {
	var f clientFlags
	var dryRun, unused bool
	cmd := &cobra.Command{
		Use:   "delete RUN...",
		Short: "Delete runs that have ended, with their files",
		Long: "Delete removes a run from the cluster, with its student, checkpoints, logs and the images that it kept. Uploaded\n" +
			"datasets and models, and stored features, go with the last run that uses them. Files that Pupil did not write\n" +
			"stay. This cannot be undone, so download the student first. If it is interrupted, repeat it.\n\n" +
			"Of several runs, none is deleted if one is unknown or has not ended. --json prints an object for each.\n\n" +
			"Workers may have cached images and features on their own disks; pupil cache --free removes them there.",
		Example: "  coordinator delete faces-1 --dry-run\n  coordinator delete faces-1 faces-2\n  coordinator delete --unused",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if unused == (len(args) > 0) {
				return config.Usagef("give either the names of runs, or --unused")
			}
			show := func(d *api.Deletion) error {
				if f.json {
					return printJSON(cmd.OutOrStdout(), d)
				}
				return printDeletion(cmd.OutOrStdout(), d)
			}
			return f.use(func(c *api.Client) error {
				if !unused {
					return deleteRuns(cmd.Context(), c, args, dryRun, show)
				}
				d, err := c.DeleteUnused(cmd.Context(), dryRun)
				if err != nil {
					return err
				}
				return show(d)
			})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would be deleted")
	cmd.Flags().BoolVar(&unused, "unused", false, "instead of a run, delete the uploads and features that no run uses, including uploads in progress")
	f.add(cmd)
	return cmd
}

// deleteRuns deletes some runs, after a dry run of all, so that a mistyped name deletes nothing.
func deleteRuns(ctx context.Context, c *api.Client, args []string, dryRun bool, show func(*api.Deletion) error) error {
	var names []string
	for _, name := range args {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if dryRun || len(names) > 1 {
		for i, name := range names {
			d, err := c.PlanDeletion(ctx, name, names[:i])
			if err == nil && dryRun {
				err = show(d)
			}
			if err != nil {
				return fmt.Errorf("%w; nothing was deleted", err)
			}
		}
	}
	if dryRun {
		return nil
	}
	var missed error
	for _, name := range names {
		d, err := c.Delete(ctx, name, false)
		if err == nil {
			err = show(d)
		}
		if err != nil {
			return errors.Join(missed, err)
		}
		if d.NotFound {
			missed = errors.Join(missed, fmt.Errorf("run %s has left the list, but its files were not found, so none was deleted; if they have moved, delete them there", name))
		}
	}
	return missed
}

func printDeletion(w io.Writer, d *api.Deletion) error {
	deleted, kept, freed := "deleted", "kept", "freed"
	if d.DryRun {
		deleted, kept, freed = "would delete", "would keep", "would free"
	}
	for _, r := range d.Removed {
		fmt.Fprintf(w, "%s %s: %s, %s\n", deleted, plain.Line(r.Folder), count(r.Files, "file"), plural.Bytes(r.Bytes))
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
	_, err := fmt.Fprintf(w, "%s %s, which %s %s\n", deleted, what, freed, plural.Bytes(d.Bytes))
	return err
}
