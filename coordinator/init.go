package main

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
	"pupil/internal/config"
	"pupil/internal/plain"
	"pupil/internal/plural"
	"pupil/internal/version"
)

func initCommand() *cobra.Command {
	var c newjob.Config
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "init PICTURES FOLDER",
		Short: "Make a job from your own pictures: begin here",
		Long: "Init looks at your pictures, packs them into FOLDER, and writes FOLDER/job.yaml: how to train on them, each\n" +
			"choice with its reason. `coordinator run` then trains. Nothing is written to where the pictures are.\n\n" +
			"PICTURES has a folder for each class, with its name. Some pictures of each are held out: training never sees\n" +
			"them, so that the accuracies measured with them are true. Folders train and val or test are used as they are.\n\n" +
			"The run takes as long as --minutes says on this machine, whose speed is measured by some steps. Their number is\n" +
			"then fixed in the file: the same job gives the same student on any machine.",
		Example: "  coordinator init photos/ flowers\n" +
			"  coordinator run flowers/job.yaml --storage run\n" +
			"  worker classify run/student new/\n\n" +
			"  coordinator init photos/ flowers --start-from mobilenet_v2 --minutes 45\n" +
			"  coordinator init more-photos/ more --start-from run/student\n" +
			"  coordinator init photos/ flowers --teacher resnet50.pth",
		Args: config.Args(2, "a folder of pictures, and one to make"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c.Pictures, c.Folder = args[0], args[1]
			return initJob(cmd, c, asJSON)
		},
	}
	flags := cmd.Flags()
	flags.Float64Var(&c.Minutes, "minutes", 30, "how long the run may take on this machine")
	flags.IntVar(&c.Workers, "workers", 1, "machines such as this one that will share the run, on a cluster")
	flags.Float64Var(&c.HoldOut, "hold-out", 0, "share of the pictures that are held out, as 0.2 (default: a tenth, of few pictures a fifth)")
	flags.StringVar(&c.Teacher, "teacher", "", "trained network to learn from: a file, a folder, a name such as resnet50, or hf://OWNER/NAME")
	flags.StringVar(&c.Start, "start-from", "", "weights to start from: a file, a folder, a name such as mobilenet_v2, or hf://OWNER/NAME;\nwhat is not on this machine is downloaded")
	flags.StringVar(&c.WorkerBinary, "worker-binary", "", "the worker's executable (default: worker, beside this one)")
	flags.BoolVar(&asJSON, "json", false, "print the result as JSON on standard output")
	return cmd
}

func initJob(cmd *cobra.Command, c newjob.Config, asJSON bool) error {
	const longest = 30 * 24 * 60
	if !(c.Minutes >= 0.1 && c.Minutes <= longest) {
		return config.Usagef("--minutes is %g; it must be 0.1 to %d", c.Minutes, longest)
	}
	if !(c.HoldOut >= 0 && c.HoldOut <= 0.9) {
		return config.Usagef("--hold-out is %g; it must be a share of the pictures up to 0.9, as 0.1", c.HoldOut)
	}
	if c.Workers < 1 {
		return config.Usagef("--workers is %d; it must be at least 1", c.Workers)
	}
	level := cmd.Flags().Lookup("log-level")
	if !level.Changed { // the progress tells what a user wants to know
		if err := level.Value.Set("warn"); err != nil {
			return err
		}
	}
	var err error
	if c.Logger, err = config.Logger(cmd); err != nil {
		return config.Usage(err)
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	messages := cmd.ErrOrStderr()
	c.Version = version.String()
	c.Notice = func(text string) { fmt.Fprintln(messages, text) }
	c.Progress = func(what, unit string) newjob.Progress { return newMeter(messages, what, unit) }
	made, err := newjob.Make(ctx, c)
	switch {
	case ctx.Err() != nil:
		return errors.New("interrupted; nothing was made")
	case errors.Is(err, newjob.ErrUsage):
		return config.Usage(err)
	case err != nil:
		return err
	case asJSON:
		return printJSON(cmd.OutOrStdout(), made)
	}
	return printMade(cmd.OutOrStdout(), made, c)
}

// printMade says what was made, and how to go on.
func printMade(w io.Writer, r *newjob.Result, c newjob.Config) error {
	const (
		most = 10   // pictures that are left out and named
		few  = 5000 // pictures to learn from
	)
	for _, l := range r.LeftOut[:min(most, len(r.LeftOut))] {
		fmt.Fprintf(w, "left out: %s\n", plain.Short(l.Picture+": "+l.Reason))
	}
	if n := len(r.LeftOut); n > most {
		fmt.Fprintf(w, "left out: %s; --json lists all\n", count(n-most, "more picture"))
	}
	fmt.Fprintf(w, "%s to train on, of %s", count(r.Train, "picture"), count(len(r.Classes), "class"))
	if r.HeldOut > 0 {
		fmt.Fprintf(w, "; %d held out to measure accuracies with", r.HeldOut)
	}
	where, next := "on this machine", "coordinator run %s --storage run"
	if c.Workers > 1 {
		where, next = fmt.Sprintf("on %d such machines", c.Workers), "coordinator submit %s"
	}
	fmt.Fprintf(w, "\n%s on %d x %d pixels, %g %s: about %s %s\n", r.Architecture, r.Size, r.Size, r.Epochs,
		plural.Word(r.Epochs, "epoch", "epochs"), count(int(math.Ceil(r.Minutes)), "minute"), where)
	if r.Train < few && c.Start == "" && c.Teacher == "" {
		fmt.Fprintln(w, "With so few pictures the student gets better with --start-from mobilenet_v2, which fetches 14 MB once.")
	}
	_, err := fmt.Fprintf(w, "\nnext:\n  "+next+"\n", local.Quote(r.Job))
	return err
}
