// Bench measures the figures in the docs, with a subcommand for each. Run it from the repository's folder.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/internal/cli/config"
	"pupil/internal/kernel"
	"pupil/internal/tools/sweep"
)

func main() {
	root := &cobra.Command{Use: "bench", Short: "Measure Pupil's speed and accuracy"}
	config.AddGroup(root, "Speed", stepCommand(), studentCommand(), answersCommand(), teacherCommand(), onnxCommand(), foldedCommand(), ringCommand(), rankCommand(), coresCommand())
	config.AddGroup(root, "Clusters", clusterCommands()...)
	config.AddGroup(root, "Accuracy of students", groundCommand(), resultCommand(), raceCommand(), sweepCommand())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	code := config.Execute(ctx, root, func() error { return config.Usage(kernel.Select(os.Getenv("PUPIL_KERNEL"))) })
	stop()
	os.Exit(code)
}

// forEach returns a command that measures each of its arguments.
func forEach(use, short string, measure func(ctx context.Context, arg string) error) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, arg := range args {
				if err := measure(cmd.Context(), arg); err != nil {
					return fmt.Errorf("%s: %w", arg, err)
				}
			}
			return nil
		},
	}
}

func sweepCommand() *cobra.Command {
	var o sweep.Options
	cmd := forEach("sweep FILE.yaml...", "Train with each setting of a sweep file, and compare the accuracies (resumable)",
		func(ctx context.Context, file string) error { return o.Run(ctx, file, os.Stdout, os.Stderr) })
	f := cmd.Flags()
	f.StringVar(&o.Images, "images", "", "folder of images: each seed is tested on one fold, and trains on the others")
	f.StringVar(&o.Data, "data", "", "folder with the packed datasets train and test (default: the job's)")
	f.StringVar(&o.Teacher, "teacher", "", "teacher (default: the job's)")
	f.StringVar(&o.Folder, "folder", "runs/sweep", "folder for the runs")
	f.StringVar(&o.Only, "only", "", "run only the settings whose names match this regular expression")
	f.BoolVar(&o.Table, "table", false, "print the results so far, without training")
	cmd.MarkFlagsMutuallyExclusive("images", "data")
	return cmd
}
