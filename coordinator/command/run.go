package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/cluster"
	"pupil/coordinator/deadline"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/internal/base/interrupt"
	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/internal/ops/tracing"
	"pupil/storage/diskcache"
)

type runFlags struct {
	planning *phases.Timeline // of a job that this command has made

	workers, threads int
	least, respawn   int
	storage, worker  string
	dataPlane, page  string
	cache, cacheSize string
	set              []string
	json, resume     bool
	example          bool
	traces           tracing.Config

	gated bool // the comparison of update --gate follows, in place of that on the held-out images

	// These are set by train.
	cores   int          // that the workers share; 0: all
	hint    string       // the command that resumes the run
	made    *plan.Result // for the JSON
	console *console
	further func(*evaluate.Summary) string // says how to get a better student, or ""
}

const usualRespawns = 3

func runCommand() *cobra.Command {
	var f runFlags
	cmd := &cobra.Command{
		Use:   "run {JOB.yaml | --example}",
		Short: "Train a job on this machine",
		Long: "Run trains a job's student on this machine and evaluates it on the held-out images. It starts its own\n" +
			"coordinator, broker and worker processes. The resulting weights do not depend on --workers or --threads.\n\n" +
			"If a worker dies, the others redo its part of the step and continue, and the worker is restarted up to --respawn\n" +
			"times. Add a worker with `worker join`, or remove one by sending it SIGTERM.\n\n" +
			"On Ctrl-C, SIGTERM or a closed terminal, the run finishes its step and saves a checkpoint. A second Ctrl-C exits\n" +
			"immediately. --resume continues the run, even after a crash or with a different number of workers.\n\n" +
			"Exit codes: 0 the job finished, 1 it failed or was stopped, 2 usage error, 5 its model misses evaluate.min_accuracy.",
		Example: "  pupil run --example\n" +
			"  pupil run job.yaml --teacher-cache ~/.cache/pupil/teacher --set optimizer.learning_rate=0.02\n" +
			"  pupil run job.yaml --workers 4 --set steps=40 --set seed=3 --json\n" +
			"  pupil run job.yaml --workers 4 --data-plane mesh\n" +
			"  pupil run job.yaml --workers 2 --page 127.0.0.1:0\n" +
			"  pupil run job.yaml --workers 3 --storage runs/one --resume",
		Args: func(cmd *cobra.Command, args []string) error {
			if f.example && len(args) == 0 {
				return nil
			}
			return config.Args(1, "one job file, or --example")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if !f.example {
				return runJob(cmd, args[0], f)
			}
			if len(args) > 0 {
				return config.Usagef("--example has its own job; remove either %s or --example", args[0])
			}
			file, err := local.Example()
			if err != nil {
				return config.Usage(err)
			}
			return runJob(cmd, file, f)
		},
	}
	flags := cmd.Flags()
	f.addShared(flags)
	flags.IntVar(&f.threads, "threads", 0, "compute threads per worker (default: the cores, divided among the workers that have a lane)")
	flags.IntVar(&f.least, "min-workers", 1, "pause the job while it has fewer workers than this")
	flags.IntVar(&f.respawn, "respawn", usualRespawns, "how many times to restart each worker if it dies")
	flags.StringVar(&f.storage, "storage", "", "folder or URL (file://, s3://) of the run (default: a new folder runs/NAME-DATE-TIME)")
	flags.BoolVar(&f.example, "example", false, "run the built-in example, which trains a student on 6,000 images of clothes in a minute")
	flags.BoolVar(&f.resume, "resume", false, "resume the run in --storage, or this job's newest run under runs/")
	flags.StringVar(&f.worker, "worker-binary", "", "path of the worker executable (default: worker, in the same folder as this program)")
	flags.StringVar(&f.dataPlane, "data-plane", string(wire.LocalPlane), "route of all-reduce traffic: local (directly between workers), "+
		"mesh (the same with TLS, as between\n"+
		"machines) or broker (through the coordinator's NATS server)")
	flags.StringVar(&f.cache, "teacher-cache", "", "folder that caches the teacher's outputs for runs with the same seed, data and teacher views\n"+
		"(default: none; with views.repeat, pupil/teacher in the user's cache folder)")
	flags.StringVar(&f.cacheSize, "teacher-cache-size", "", "size limit of --teacher-cache, e.g. 500MB or 20GB (default: 10GB)")
	addTracing(cmd, &f.traces)
	return cmd
}

// addShared declares the flags that train has too.
func (f *runFlags) addShared(flags *pflag.FlagSet) {
	flags.IntVar(&f.workers, "workers", 1, "number of worker processes")
	flags.StringArrayVar(&f.set, "set", nil, "override a job key, e.g. --set steps=40 (repeatable)")
	flags.BoolVar(&f.json, "json", false, "print the result as JSON on standard output; everything else goes to standard error")
	flags.StringVar(&f.page, "page", "", "serve a live dashboard at this local address, host:port (127.0.0.1:0 picks a free port),\nand print its URL with a token")
}

func runJob(cmd *cobra.Command, file string, f runFlags) error {
	if err := f.check(); err != nil {
		return config.Usage(err)
	}
	spec, err := job.Load(file, f.set)
	if err != nil {
		return config.Usage(err)
	}
	if f.threads == 0 {
		f.threads = max(1, cmp.Or(f.cores, system.Cores())/min(f.workers, spec.Lanes))
	}
	logger, err := quietLogger(cmd)
	if err != nil {
		return err
	}
	display := newDisplay(cmd.ErrOrStderr())
	if f.console != nil {
		display = f.console.display()
	}
	defer display.Close()
	for _, w := range spec.Warnings() {
		display.Notice("warning: " + w)
	}
	if text := cluster.Surplus(spec, f.workers); text != "" {
		display.Notice("warning: " + text)
	}
	config.OutlivePipes()
	ctx, stop, _ := interrupt.Gently(cmd.Context()) // until the process ends
	summary, err := local.Run(ctx, local.Config{
		Spec: spec, Program: os.Args[0], LogLevel: cmd.Flag("log-level").Value.String(), JobFile: file, Hint: f.hint,
		Overrides: f.set, Storage: f.storage, Resume: f.resume, Workers: f.workers,
		MinWorkers: f.least, Respawn: f.respawn, Threads: f.threads, DataPlane: wire.DataPlane(f.dataPlane), Page: f.page,
		WorkerBinary: f.worker, TeacherCache: f.cache, TeacherCacheSize: f.cacheSize, TraceURL: f.traces.URL, TraceEvery: f.traces.Every,
		Deadline: f.deadline(), Planning: f.planning, Version: version.String(), Display: display, Logger: logger,
	}, stop)
	if errors.Is(err, local.ErrUsage) {
		return config.Usage(err)
	}
	if summary == nil {
		return err
	}
	return f.conclude(cmd.OutOrStdout(), file, summary, err)
}

// deadline returns that of a job that train has just made.
func (f *runFlags) deadline() *deadline.Plan {
	if f.made == nil {
		return nil
	}
	return f.made.Deadline
}

// quietLogger logs only warnings unless --log-level is given, since the progress shows what a user wants to know.
func quietLogger(cmd *cobra.Command) (*slog.Logger, error) {
	if level := cmd.Flag("log-level"); !level.Changed {
		if err := level.Value.Set("warn"); err != nil {
			return nil, err
		}
		defer level.Value.Set(level.DefValue) // for the workers, whose logs are files
	}
	logger, err := config.Logger(cmd)
	return logger, config.Usage(err)
}

// conclude prints what a run has reached. failed is its error.
func (f *runFlags) conclude(w io.Writer, file string, s *evaluate.Summary, failed error) error {
	if s.Steps == 0 && s.Resume != "" {
		return fmt.Errorf("stopped before the first step; start again with: %s", s.Resume)
	}
	var err error
	if f.json {
		err = printJSON(w, struct {
			*evaluate.Summary
			Init *plan.Result `json:"init,omitempty"`
		}{s, f.made})
	}
	if !f.json {
		err = f.printResult(w, file, s)
	} else if f.console != nil {
		_ = f.printResult(f.console.messages, file, s) // like any other message
	}
	if err != nil {
		return errors.Join(failed, fmt.Errorf("write the result: %w; %s prints it again", err, cmp.Or(f.hint, "--resume")))
	}
	if failed == nil && s.Resume != "" {
		return fmt.Errorf("stopped and saved after step %d of %d; resume with: %s", s.Steps, s.TotalSteps, s.Resume)
	}
	if failed == nil {
		return config.Short(s.Shortfall())
	}
	return failed
}

// printResult writes what a run has reached, for people.
func (f *runFlags) printResult(w io.Writer, file string, s *evaluate.Summary) error {
	notes := ""
	if m := f.made; m != nil && m.Omitted > 0 {
		notes += fmt.Sprintf("It learned %d of the %d images, since the teacher had no time for the others.\n", m.Train, m.Train+m.Omitted)
	}
	if now := s.Choice.Offer(job.BestCascade); now != nil && f.made != nil && f.made.OldTeacherShare != nil {
		notes += fmt.Sprintf("The cascade's teacher gets %.0f%% of the held-out images; before the update it got %.0f%%.\n", 100*now.TeacherShare, 100**f.made.OldTeacherShare)
	}
	if f.gated {
		s = new(*s)
		s.Comparison = nil
	}
	var long strings.Builder
	_ = printSummary(&long, s, file, f.set) // a Builder does not fail
	if c := f.console; c != nil {
		notes = f.further(c.asTyped(*s)) + notes
		return c.either(w, long.String()+notes, briefSummary(c.asTyped(*s), c.path())+notes)
	}
	_, err := io.WriteString(w, long.String()+notes)
	return err
}

// check says what is wrong with the flags.
func (f *runFlags) check() error {
	const most = 64
	plane := wire.DataPlane(f.dataPlane)
	switch {
	case f.workers < 1 || f.workers > most:
		return fmt.Errorf("--workers is %d; it must be 1 to %d", f.workers, most)
	case f.least < 1 || f.least > f.workers:
		return fmt.Errorf("--min-workers is %d; it must be between 1 and --workers (%d)", f.least, f.workers)
	case f.respawn < 0:
		return fmt.Errorf("--respawn is %d; it must not be negative", f.respawn)
	case f.threads < 0:
		return fmt.Errorf("--threads is %d; it must not be negative", f.threads)
	case plane == wire.AutoPlane:
		return errors.New("--data-plane: auto is only for coordinator serve; use local, mesh or broker")
	}
	if err := plane.Validate(); err != nil {
		return fmt.Errorf("--data-plane: %w", err)
	}
	return errors.Join(f.checkCache(), f.traces.Validate())
}

// checkCache checks the flags of the cache of the teacher's outputs, whose folder it makes.
func (f *runFlags) checkCache() (err error) {
	if f.cache == "" {
		if f.cacheSize != "" {
			return errors.New("--teacher-cache-size requires --teacher-cache")
		}
		return nil
	}
	if f.cacheSize != "" {
		if n, err := diskcache.ParseSize(f.cacheSize); err != nil || n == 0 {
			return errors.Join(fmt.Errorf("--teacher-cache-size is %q; give a size such as 500MB or 20GB", f.cacheSize), err)
		}
	}
	if f.cache, err = filepath.Abs(f.cache); err == nil {
		err = os.MkdirAll(f.cache, 0o755)
	}
	if err != nil {
		return fmt.Errorf("--teacher-cache: %w; choose a writable folder", err)
	}
	return nil
}

// newDisplay shows a run's progress: one live line on a terminal, else plain lines.
func newDisplay(w io.Writer) local.Display {
	if f, ok := config.Terminal(w); ok {
		return local.NewDisplay(f, true)
	}
	return local.NewDisplay(w, false)
}
