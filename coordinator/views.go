package main

import (
	"errors"
	"fmt"
	"os/exec"
	"strconv"

	"github.com/spf13/cobra"

	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/internal/cli/config"
)

func viewsCommand() *cobra.Command {
	var out, binary string
	var overrides []string
	var images, views int
	cmd := &cobra.Command{
		Use:   "views JOB.yaml",
		Short: "Preview the augmented images that teacher and student see",
		Long: "Views writes a PNG that shows the job's augmentations. Each row has one training image: the original, then the\n" +
			"teacher's views and the student's views from the first epochs.",
		Example: "  coordinator views deploy/examples/fashion.yaml --out views.png\n" +
			"  coordinator views job.yaml --images 12 --set views.strength=2",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := job.LoadWith(args[0], overrides); err != nil {
				return config.Usage(err)
			}
			path, err := local.WorkerBinary(binary)
			if err != nil {
				return config.Usage(err)
			}
			call := []string{
				"views", args[0], "--out", out, "--images", strconv.Itoa(images), "--views", strconv.Itoa(views),
			}
			for _, o := range overrides {
				call = append(call, "--set", o)
			}
			worker := exec.CommandContext(cmd.Context(), path, call...) // it has the networks and the augmentation
			worker.Env = local.WorkerEnvironment()
			worker.Stdout, worker.Stderr = cmd.OutOrStdout(), cmd.ErrOrStderr()
			if err := worker.Run(); err != nil {
				var exit *exec.ExitError
				if errors.As(err, &exit) {
					return config.Exit(exit.ExitCode()) // it has said what is wrong
				}
				return fmt.Errorf("start %s: %w; set the worker's path with --worker-binary", path, err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&out, "out", "views.png", "PNG file to write")
	cmd.Flags().IntVar(&images, "images", 8, "number of images, one per row")
	cmd.Flags().IntVar(&views, "views", 4, "number of views each for the teacher and the student")
	cmd.Flags().StringArrayVar(&overrides, "set", nil, "override a job key, e.g. --set views.strength=2 (repeatable)")
	cmd.Flags().StringVar(&binary, "worker-binary", "", "path of the worker executable (default: worker, in the same folder as this program)")
	return cmd
}
