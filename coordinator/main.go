// Coordinator submits jobs, assigns lanes to workers, and keeps each job's state. This package is only the command line: it parses flags and calls the
// other packages.
package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
)

func main() {
	root := &cobra.Command{
		Use:   "coordinator",
		Short: "Train a small image network from a large one, on this machine or a cluster",
		Long: "Coordinator creates and runs Pupil's training jobs, on this machine or on a cluster. To train on your own\n" +
			"images, start with `coordinator init`, or with `coordinator studio` to work in the browser.\n\n" +
			"Every flag can also be set with an environment variable (PUPIL_WORKERS for --workers), or in a YAML file named\n" +
			"by --config or PUPIL_CONFIG.",
	}
	root.AddCommand(studioCommand(), checkCommand(), initCommand(), runCommand(), validateCommand(), viewsCommand(), dataCommand(), checkpointsCommand())
	root.AddCommand(serveCommand(), brokerCommand(), submitCommand(), lookCommand(), listCommand(), statusCommand(), watchCommand(),
		cancelCommand(), eventsCommand(), auditCommand(), membersCommand(), chaosCommand(), certsCommand(), tokensCommand(),
		topCommand(), cacheCommand(), diagnoseCommand())
	os.Exit(config.Execute(context.Background(), root, nil))
}
