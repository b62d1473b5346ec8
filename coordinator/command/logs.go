package command

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/plain"
	"pupil/internal/cli/config"
)

func logsCommand() *cobra.Command {
	var f clientFlags
	var more bool
	var worker string
	cmd := &cobra.Command{
		Use:   "logs RUN",
		Short: "Show what a run's workers have logged",
		Long: "Logs merges the logs of all workers that have worked on a run, also of those that have died. Workers store them\n" +
			"with the run every 3 seconds, up to 1 MB each: the beginning and the newest lines.",
		Example: "  coordinator logs faces-1\n  coordinator logs faces-1 --worker b.lan-4711 --follow",
		Args:    config.Args(1, "the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				ctx, stop := interrupt.Context(cmd.Context())
				defer stop()
				out, found := cmd.OutOrStdout(), false
				err := c.Logs(ctx, args[0], worker, more, func(r *api.LogRecord) error {
					if found = true; f.json {
						return json.NewEncoder(out).Encode(r)
					}
					_, err := fmt.Fprintln(out, logLine(r))
					return err
				})
				if err == nil && !found {
					fmt.Fprintf(cmd.ErrOrStderr(), "no logs were found; coordinator events --run %s shows which workers the run has had\n", args[0])
				}
				return watched(ctx.Err() != nil, err, nil)
			})
		},
	}
	cmd.Flags().BoolVar(&more, "follow", false, "keep printing new lines until interrupted")
	cmd.Flags().StringVar(&worker, "worker", "", "show only the log of this worker")
	f.add(cmd)
	return cmd
}

func logLine(r *api.LogRecord) string {
	var line strings.Builder
	fmt.Fprintf(&line, "%s  %s  %-5s %s", r.Time.Local().Format("2006-01-02 15:04:05.000"), r.Worker, r.Level, r.Message)
	for _, key := range slices.Sorted(maps.Keys(r.Attributes)) {
		if value := string(r.Attributes[key]); value != `""` {
			line.WriteString(" " + key + "=" + value)
		}
	}
	return plain.Line(line.String())
}
