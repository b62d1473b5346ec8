package command

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/cli/config"
	"pupil/storage/location"
)

func storageCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "storage",
		Short:   "Move a cluster's storage",
		Long:    "Storage manages the place where a cluster keeps its runs, datasets, models and features.",
		Example: "  coordinator storage move s3://bucket/runs",
	}
	cmd.AddCommand(storageMoveCommand())
	return cmd
}

func storageMoveCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "move s3://BUCKET/PREFIX",
		Short: "Move a single coordinator's runs from its folder to S3, so that it can have other coordinators",
		Long: "Move makes the coordinator copy its folder to S3 and work from there, also after a restart with the same flags.\n" +
			"Runs still find their datasets, models and features. No run may be under way, and none can be submitted meanwhile.\n" +
			"After an interruption, the same command continues. The old folder is left for you to delete.\n\n" +
			"The process of coordinator serve needs the S3 keys. Workers that have none go on using the storage through the\n" +
			"coordinators.",
		Example: "  coordinator storage move s3://bucket/runs\n  coordinator storage move 's3://bucket/runs?endpoint=https://store.lan:9000'",
		Args:    config.Args(1, "the new storage, as s3://BUCKET/PREFIX"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				const megabyte = 1e6
				meter := config.Meter(cmd.ErrOrStderr(), "moving the storage", "MB")
				m, err := c.MoveStorage(cmd.Context(), args[0], func(m *api.Move) { meter.Set(int(m.Bytes/megabyte), int(m.Total/megabyte)) })
				meter.Close()
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), m)
				}
				printMove(cmd.OutOrStdout(), m)
				return nil
			})
		},
	}
	f.add(cmd)
	return cmd
}

func printMove(w io.Writer, m *api.Move) {
	if m.From == "" {
		fmt.Fprintf(w, "the storage has already been moved to %s\n", location.Redact(m.To))
		return
	}
	fmt.Fprintf(w, "moved %s, %.1f MB; the storage is now %s\n", count(m.Files, "file"), float64(m.Bytes)/1e6, location.Redact(m.To))
	if m.Private > 0 {
		fmt.Fprintf(w, "keep %s: it has %s that stayed, the coordinator's own or behind links\n", location.Redact(m.From), count(m.Private, "file"))
	} else {
		fmt.Fprintf(w, "the cluster no longer uses %s, so you can delete it\n", location.Redact(m.From))
	}
	if len(m.Elsewhere) > 0 {
		fmt.Fprintf(w, "these runs have their storage or datasets in other folders, which were not moved: %s\n", strings.Join(m.Elsewhere, ", "))
	}
}
