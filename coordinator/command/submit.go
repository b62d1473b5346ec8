package command

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/plan/settings"
	"pupil/coordinator/preflight"
	"pupil/coordinator/run/profile"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/job"
	"pupil/storage/location"
)

type submitFlags struct {
	clientFlags
	run, storage        string
	minWorkers, workers int
	maxWorkers          int
	set                 []string
	resume, wait        bool
	upload, evaluate    bool
}

func submitCommand() *cobra.Command {
	var f submitFlags
	cmd := &cobra.Command{
		Use:   "submit [JOB.yaml]",
		Short: "Submit a job to a cluster",
		Long: "Submit validates a job and queues it on a cluster, which starts it when workers are available. Submitters\n" +
			"share the workers evenly, or take turns if there are too few, and a higher --priority goes first. Of your own jobs,\n" +
			"the first gets one worker per lane, up to --max-workers, and later jobs get the rest. None of this changes a student.\n\n" +
			"The job's datasets and models, and the features that this machine has of its images, are uploaded through the\n" +
			"coordinator. Runs share them, and an interrupted upload continues. The job file may be an s3:// URL.\n\n" +
			"The run ends with its evaluation; `coordinator download` fetches the student and its summary.\n\n" +
			"Submitting again with the same --run changes nothing but its --priority, so scripts can safely retry. --resume\n" +
			"needs no job file, since a run's storage has its job.\n\n" +
			"Exit codes: 0 the job was accepted (with --wait: it finished), 1 it failed or was stopped, 2 usage error.",
		Example: "  coordinator submit job.yaml\n" +
			"  coordinator submit job.yaml --run faces-1 --min-workers 2 --storage s3://bucket/faces-1 --wait\n" +
			"  coordinator submit urgent.yaml --priority 1\n" +
			"  coordinator submit --run faces-1 --resume --wait   # after it failed, was cancelled or lost its cluster",
		Args: atMostOne("one job file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.check(); err != nil {
				return err
			}
			if len(args) == 0 {
				return resumeStored(cmd, f)
			}
			return submit(cmd, args[0], f)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.run, "run", "", "name of the run, unique in the cluster (default: NAME-DATE-TIME)")
	flags.StringVar(&f.storage, "storage", "", "URL or folder for the run's checkpoints and results (default: under the coordinators' --storage)")
	flags.IntVar(&f.minWorkers, "min-workers", 1, "pause the run while it has fewer workers than this")
	flags.IntVar(&f.workers, "workers", 0, "wait up to a minute for this many workers before starting (default: --min-workers)")
	flags.IntVar(&f.maxWorkers, "max-workers", 0, "maximum number of workers for this run (default: one per lane)")
	flags.Int("priority", 0, priorityHelp)
	flags.StringArrayVar(&f.set, "set", nil, "override a job key, e.g. --set steps=40 (repeatable)")
	flags.BoolVar(&f.resume, "resume", false, "resume a failed or stopped run, or the run in --storage")
	flags.BoolVar(&f.wait, "wait", false, "show progress until the run ends")
	flags.BoolVar(&f.upload, "upload", true, "upload local datasets and models; use --upload=false if all workers see them at the same paths")
	flags.BoolVar(&f.evaluate, "evaluate", true, "have the workers evaluate the student and write summary.json")
	f.add(cmd)
	return cmd
}

const priorityHelp = "take workers from runs with a lower priority than `N`, which may be negative (default 0)"

// priorityOf returns --priority, or nil if the user has given none.
func priorityOf(cmd *cobra.Command) *int {
	if n, _ := cmd.Flags().GetInt("priority"); n != 0 || cmd.Flags().Changed("priority") {
		return &n
	}
	return nil
}

// check validates the flags, and makes the storage a URL.
func (f *submitFlags) check() (err error) {
	if f.minWorkers < 1 || f.workers < 0 || f.maxWorkers < 0 {
		return config.Usagef("--min-workers is %d, --workers %d and --max-workers %d; they must be at least 1, 0 and 0", f.minWorkers,
			f.workers, f.maxWorkers)
	}
	if most := max(f.minWorkers, f.workers); f.maxWorkers > 0 && f.maxWorkers < most {
		return config.Usagef("--max-workers is %d; it must be at least the %s that the run asks for", f.maxWorkers, count(most, "worker"))
	}
	if f.resume && f.run == "" {
		return config.Usagef("--resume needs the name of the run: --run NAME; coordinator list shows the names")
	}
	if f.storage != "" {
		if f.storage, err = location.FromPath(f.storage); err != nil {
			return config.Usagef("--storage: %w", err)
		}
	}
	return nil
}

// resumeStored resumes a run with the job in its storage.
func resumeStored(cmd *cobra.Command, f submitFlags) error {
	given := cmd.Flags().Changed
	switch {
	case !f.resume:
		return config.Usagef("%s needs one job file, or --run NAME --resume; see %[1]s --help", cmd.CommandPath())
	case len(f.set) > 0:
		return config.Usagef("--set changes a job file, so give one; without it, the run continues with its own job")
	case !given("min-workers"):
		f.minWorkers = 0
	}
	return f.send(cmd, func(c *api.Client) (*api.Run, error) {
		return c.Submit(cmd.Context(), api.Submission{
			Run: f.run, Storage: f.storage, MinWorkers: f.minWorkers, Workers: f.workers, MaxWorkers: f.maxWorkers, Resume: true,
			Evaluate: f.evaluate && given("evaluate"), Priority: priorityOf(cmd),
		})
	})
}

func submit(cmd *cobra.Command, file string, f submitFlags) error {
	spec, err := job.Load(file, f.set)
	if err != nil {
		return config.Usage(err)
	}
	if f.run == "" {
		f.run = remote.RunName(spec.Slug())
	}
	data := preflight.Check(cmd.Context(), spec, false) // what is missing here may be there for the workers
	if len(data.Faults) > 0 {
		return config.Usagef("%s:\n%s", file, strings.Join(data.Faults, "\n"))
	}
	for _, w := range slices.Concat(data.Warnings, spec.Warnings()) {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: "+w)
	}
	if text := cluster.Surplus(spec, max(f.minWorkers, f.workers)); text != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: the run is waiting because it cannot use some workers: "+text)
	}
	return f.send(cmd, func(c *api.Client) (*api.Run, error) {
		there := remoteOf(cmd, c)
		there.NoUploads, there.Priority = !f.upload, priorityOf(cmd)
		return there.Submit(cmd.Context(), api.Submission{
			Run: f.run, Spec: spec, Storage: f.storage, MinWorkers: f.minWorkers, Workers: f.workers,
			MaxWorkers: f.maxWorkers, Resume: f.resume, Evaluate: f.evaluate, Settings: settings.OfRun(cmd.Context(), file, f.set, spec, there.Notice).Recorded(),
			Command: settings.CommandOf(cmd.Context(), file, f.set),
		})
	})
}

// send makes a submission, and prints or follows its run.
func (f *submitFlags) send(cmd *cobra.Command, request func(*api.Client) (*api.Run, error)) error {
	if f.Token == "" && !profile.Exists() { // a coordinator that is just being started draws the token
		logger, err := config.Logger(cmd)
		if err != nil {
			return err
		}
		config.Await(cmd.Context(), f.TokenFile, logger)
	}
	return f.use(func(c *api.Client) error {
		r, err := request(c)
		if err != nil {
			return err
		}
		if f.wait {
			return follow(cmd, c, r.Run, f.json)
		}
		if f.json {
			return printJSON(cmd.OutOrStdout(), r)
		}
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s is %s; its results go to %s\n", r.Run, r.Phase, r.Storage)
		return err
	})
}

// errOver ends a watch.
var errOver = errors.New("the run is over")

// follow shows a run's progress until it is over. Interrupted, it leaves the run alone.
func follow(cmd *cobra.Command, c *api.Client, name string, asJSON bool) error {
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	messages := cmd.ErrOrStderr()
	last, err := remoteOf(cmd, c).Follow(ctx, name)
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("no longer watching; the run continues: coordinator watch %s, or coordinator cancel %s", name, name)
	case err != nil:
		return err
	}
	if asJSON {
		if err := printJSON(cmd.OutOrStdout(), last); err != nil {
			return err
		}
	} else if err := printRun(cmd.OutOrStdout(), last); err != nil {
		return err
	}
	if last.Phase != cluster.Finished {
		return fmt.Errorf("run %s %s after step %d: %s", name, last.Phase, last.Step, last.Reason)
	}
	if !asJSON && last.Weights != "" {
		fmt.Fprintf(messages, "fetch the student with: coordinator download %s FOLDER\n", name)
	}
	return nil
}
