package command

import (
	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/cli/config"
)

func downloadCommand() *cobra.Command {
	var f clientFlags
	cmd := &cobra.Command{
		Use:   "download RUN FOLDER",
		Short: "Download a finished run's student and summary",
		Long: "Download copies a run's results from a cluster into FOLDER/student and FOLDER/summary.json, and prints the summary.\n" +
			"It needs only a submitter's token. FOLDER may be an s3:// URL, and must not hold another run's student.",
		Example: "  coordinator download cats-20260102-150405-abcd cats\n  pupil predict cats/student new/",
		Args:    config.Args(2, "the name of a run and a folder for its results"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.use(func(c *api.Client) error {
				s, err := remoteOf(cmd, c).Download(cmd.Context(), args[0], args[1], nil)
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), s)
				}
				return printSummary(cmd.OutOrStdout(), s, "", nil)
			})
		},
	}
	f.add(cmd)
	return cmd
}
