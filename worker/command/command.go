// Package command is the worker's command line. It parses flags, and calls the other packages.
package command

import (
	"context"

	"github.com/spf13/cobra"

	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/cli/views"
	"pupil/internal/cli/workercmd"
	"pupil/internal/kernel"
)

// Program returns the worker with its commands.
func Program() config.Program {
	var kernels string
	root := &cobra.Command{
		Use:   "worker",
		Short: "Use, evaluate and export students, or train as part of a cluster",
		Long: "Worker runs trained models: it classifies images, extracts features, and evaluates, serves and exports students.\n" +
			"It also does the training for a coordinator (see `worker join`).\n\n" +
			"Every flag can also be set with an environment variable (PUPIL_THREADS for --threads), or in a YAML file named\n" +
			"by --config or PUPIL_CONFIG.",
	}
	root.PersistentFlags().StringVar(&kernels, "kernel", "auto", "compute kernels: auto (the CPU's best, or what a run needs), generic, avx2, avx512 or neon")
	cobra.EnableCommandSorting = false
	addCommands(root)
	config.KeepAwake(root, "predict", "eval", "classify", "extract", "fit-head", "calibrate", "enroll", "identify")
	return config.Program{Root: root, Run: func(root *cobra.Command) int {
		root.SetErr(workercmd.Stderr())
		ctx, stop := interrupt.Context(context.Background())
		defer stop()
		return config.Execute(ctx, root, func() error { return config.Usage(kernel.Select(kernels)) })
	}}
}

func addCommands(root *cobra.Command) {
	config.AddGroup(root, "Start here", predictCommand(), exportCommand(), serveCommand(), evalCommand(), shipCommand())
	config.AddGroup(root, "Classes and features", classifyCommand(), extractCommand(), fitHeadCommand(), calibrateCommand())
	config.AddGroup(root, "Identities", enrollCommand(), identifyCommand(), galleryCommand())
	config.AddGroup(root, "Examine a model or job", inspectCommand(), verifyCommand(), views.Command(), previewCommand())
	config.AddGroup(root, "Train in a cluster", joinCommand(), benchCommand())
}
