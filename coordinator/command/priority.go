package command

import (
	"fmt"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/internal/cli/config"
)

func priorityCommand() *cobra.Command {
	var f clientFlags
	var to int
	cmd := &cobra.Command{
		Use:   "priority RUN --to N",
		Short: "Raise or lower the priority of a run",
		Long: "Priority changes which runs get the workers first. Workers change hands after their current step, and no student\n" +
			"changes. A run that has stopped or failed keeps the new priority for when it is resumed.",
		Example: "  coordinator priority faces-1 --to 1\n" +
			"  coordinator priority faces-1 --to -1   # use only the workers that other runs leave",
		Args: config.Args(1, "the name of a run, and its priority as --to N"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if to == 0 && !cmd.Flags().Changed("to") {
				return config.Usagef("give the new priority of run %s, such as --to 1 or --to -1", args[0])
			}
			return f.use(func(c *api.Client) error {
				r, err := c.SetPriority(cmd.Context(), args[0], to)
				switch {
				case err != nil:
					return err
				case f.json:
					return printJSON(cmd.OutOrStdout(), r)
				}
				_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s has priority %d, and is %s\n", r.Run, r.Priority, r.Phase)
				return err
			})
		},
	}
	cmd.Flags().IntVar(&to, "to", 0, "the new priority `N`, which may be negative; runs have 0 unless they were given another")
	f.add(cmd)
	return cmd
}
