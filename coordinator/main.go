// Coordinator submits jobs, assigns lanes to workers, and keeps each job's state. This package is only the command line: it parses flags and calls the
// other packages.
package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"pupil/internal/base/pause"
	"pupil/internal/cli/config"
	"pupil/internal/cli/views"
)

func main() {
	root := &cobra.Command{
		Use:   "coordinator",
		Short: "Train a small image network from a large one, on this machine or a cluster",
		Long: "Coordinator creates and runs Pupil's training jobs, on this machine or on a cluster. To train on your own\n" +
			"images, start with `coordinator train`, or with `coordinator studio` to work in the browser.\n\n" +
			"Every flag can also be set with an environment variable (PUPIL_WORKERS for --workers), or in a YAML file named\n" +
			"by --config or PUPIL_CONFIG.",
	}
	cobra.EnableCommandSorting = false
	addCommands(root)
	config.KeepAwake(root, "train", "update", "check", "init", "run", "import")
	stop := pause.Watch()
	code := config.Execute(context.Background(), root, nil)
	stop()
	os.Exit(code)
}

func addCommands(root *cobra.Command) {
	config.AddGroup(root, "Start here", trainCommand(), updateCommand(), studioCommand(), checkCommand())
	config.AddGroup(root, "Jobs and data", initCommand(), runCommand(), validateCommand(), views.Command("coordinator"), dataCommand(), checkpointsCommand(), cacheCommand())
	config.AddGroup(root, "Use a cluster", loginCommand(), submitCommand(), downloadCommand(), extractCommand(), listCommand(), statusCommand(), watchCommand(),
		topCommand(), priorityCommand(), cancelCommand(), deleteCommand())
	config.AddGroup(root, "Operate a cluster", serveCommand(), inviteCommand(), brokerCommand(), membersCommand(), storageCommand(), certsCommand(), tokensCommand())
	config.AddGroup(root, "Investigate", eventsCommand(), logsCommand(), diagnoseCommand(), auditCommand(), chaosCommand())
	root.AddCommand(config.Formerly("look", extractCommand()))
}
