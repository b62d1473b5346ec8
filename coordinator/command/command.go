// Package command is the coordinator's command line. It parses flags, and calls the other packages.
package command

import (
	"context"

	"github.com/spf13/cobra"

	"pupil/internal/base/pause"
	"pupil/internal/cli/config"
	"pupil/internal/cli/views"
)

// Program returns the coordinator with its commands.
func Program() config.Program {
	root := &cobra.Command{
		Use:   "coordinator",
		Short: "Train a small image network from a large one, on this machine or a cluster",
		Long: "Coordinator creates and runs Pupil's training jobs, on this machine or on a cluster. To train on your own\n" +
			"images, start with `pupil train`, or with `pupil studio` to work in the browser.\n\n" +
			"Every flag can also be set with an environment variable (PUPIL_WORKERS for --workers), or in a YAML file named\n" +
			"by --config or PUPIL_CONFIG.",
	}
	cobra.EnableCommandSorting = false
	addCommands(root)
	config.KeepAwake(root, "train", "update", "check", "init", "run", "import")
	return config.Program{Root: root, Run: func(root *cobra.Command) int {
		defer pause.Watch()()
		return config.Execute(context.Background(), root, nil)
	}}
}

func addCommands(root *cobra.Command) {
	config.AddGroup(root, "Start here", trainCommand(), updateCommand(), studioCommand(), checkCommand())
	config.AddGroup(root, "Jobs and data", initCommand(), runCommand(), validateCommand(), viewsCommand(), dataCommand(), checkpointsCommand(), cacheCommand())
	config.AddGroup(root, "Use a cluster", loginCommand(), submitCommand(), downloadCommand(), extractCommand(), listCommand(), statusCommand(), watchCommand(),
		topCommand(), priorityCommand(), cancelCommand(), deleteCommand())
	config.AddGroup(root, "Operate a cluster", serveCommand(), inviteCommand(), brokerCommand(), membersCommand(), storageCommand(), certsCommand(), tokensCommand())
	config.AddGroup(root, "Investigate", eventsCommand(), logsCommand(), diagnoseCommand(), auditCommand(), chaosCommand())
}

// viewsCommand has a flag that the manual has shown, and that scripts may therefore pass.
func viewsCommand() *cobra.Command {
	cmd := views.Command()
	cmd.Flags().String("worker-binary", "", "has no effect")
	return cmd
}
