package command

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/run/diagnosis"
)

func diagnoseCommand() *cobra.Command {
	var f clientFlags
	var out string
	var logs []string
	cmd := &cobra.Command{
		Use:   "diagnose [RUN]",
		Short: "Collect diagnostics from a cluster into one archive",
		Long: "Diagnose writes an archive for troubleshooting. It contains the cluster's status, members and events, the job\n" +
			"and ledger of each run (or only of RUN), and the build, machine, settings, memory use and goroutine stacks of\n" +
			"each coordinator and worker. Anything that could not be collected is listed in problems.txt. Add local log files\n" +
			"with --log; the last megabyte of each is included.\n\n" +
			"List all coordinators in --coordinator so that each one is queried. The archive contains no tokens, passwords or\n" +
			"keys, and only the names of environment variables. It does contain names of hosts, files, buckets and images.",
		Example: "  coordinator diagnose --out trouble.tar.gz\n" +
			"  coordinator diagnose faces-1 --out faces.tar.gz --log /var/log/pupil/worker.log\n" +
			"  tar -xzOf trouble.tar.gz --wildcards '*/problems.txt'",
		Args: atMostOne("the name of a run"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if out == "" {
				out = "pupil-diagnosis-" + time.Now().Format("20060102-150405") + ".tar.gz"
			}
			run := ""
			if len(args) == 1 {
				run = args[0]
			}
			return f.use(func(c *api.Client) error {
				entries, problems, err := diagnosis.Write(cmd.Context(), out, diagnosis.Options{Cluster: f.Options, Client: c, Run: run, Logs: logs})
				if err != nil {
					return err
				}
				if f.json {
					return printJSON(cmd.OutOrStdout(), map[string]any{"file": out, "entries": entries, "problems": problems})
				}
				fmt.Fprintf(cmd.OutOrStdout(), "%s has %s\n", out, count(len(entries), "file"))
				for _, p := range problems {
					fmt.Fprintln(cmd.ErrOrStderr(), p)
				}
				return nil
			})
		},
	}
	cmd.Flags().StringVar(&out, "out", "", ".tar.gz file to write; never overwritten (default: pupil-diagnosis-TIME.tar.gz)")
	cmd.Flags().StringArrayVar(&logs, "log", nil, "log file to include (repeatable)")
	f.add(cmd)
	return cmd
}
