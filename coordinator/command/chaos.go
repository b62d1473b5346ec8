//go:build unix

package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pupil/coordinator/run/chaos"
	"pupil/coordinator/run/local"
	"pupil/coordinator/stage"
	"pupil/internal/base/disk"
	"pupil/internal/base/interrupt"
	"pupil/internal/cli/config"
	"pupil/internal/job"
)

type chaosFlags struct {
	schedule string
	seed     uint64
	count    int
	every    time.Duration
	faults   []string
	folder   string
	fit      bool
	report   string
	quiet    string
	set      []string
	json     bool
	broker   string
}

func chaosCommand() *cobra.Command {
	c := chaos.Config{}
	var f chaosFlags
	cmd := &cobra.Command{
		Use:   "chaos JOB.yaml",
		Short: "Inject faults into a run, and compare it with a fault-free run",
		Long: "Chaos runs a job twice on this machine, each time on a cluster of its own: once without faults (the quiet run)\n" +
			"and once with a schedule of faults. It reports whether the weights have the same SHA-256, whether each sample was\n" +
			"used exactly once, how long each fault delayed training, and what fraction of the time was useful work.\n\n" +
			"Faults are read from --schedule, or generated from --random SEED:\n\n" +
			"  kill     kill -9 a worker, the leader, another coordinator, all coordinators, or the broker (with embedded\n" +
			"           brokers, the one that has the most workers)\n" +
			"  stop     send SIGSTOP to a worker or coordinator, and SIGCONT later\n" +
			"  leave    send SIGTERM to a worker, which hands over its lanes\n" +
			"  join     add a worker\n" +
			"  cut      keep a worker's connections open, but let no data through\n" +
			"  slow     limit a worker's connections, or those to the store, to 4 MB/s\n" +
			"  lose     drop 5% of the messages between a worker and the brokers, in both directions; this affects\n" +
			"           all-reduce traffic only if it goes through the brokers, or with --netns\n" +
			"  full     fill up the run's storage (for a folder, this requires root and uses a separate file system)\n" +
			"  fail     make writes to the run's storage fail; with --storage, any request may get an error, a broken\n" +
			"           connection, a truncated upload, or no response\n" +
			"  corrupt  change one byte of the newest checkpoint, if an older one is intact\n" +
			"  part     partition the network into two halves (requires --netns)\n\n" +
			"Grey faults leave a worker joined, but of little use. Random ones last five times as long as the others:\n\n" +
			"  block     let no other worker connect to a worker, as behind NAT\n" +
			"  throttle  give a worker a twentieth of its processor time\n" +
			"  flap      let a worker sleep until it is lost, wake for two seconds, and so on\n" +
			"  starve    restart a worker with 200 MB of memory, and again whenever it dies\n\n" +
			"With --netns, each process runs in its own network namespace. This requires root, ip, tc and nft. The faults cut,\n" +
			"slow and lose then drop and delay real packets, and also affect coordinators and the broker.\n\n" +
			"A schedule file looks like this:\n\n" +
			"  seed: 1\n" +
			"  faults:\n" +
			"    - {at: 5s, do: kill, whom: worker, for: 2s}   # 5s after the first step; back after 2s\n" +
			"    - {at: 9s, do: kill, whom: leader, for: 1s}\n" +
			"    - {at: 12s, do: stop, whom: worker-0, for: 6s}\n" +
			"    - {at: 20s, do: full, whom: bucket, for: 5s}\n\n" +
			"With teacher.head, times count from the start of feature extraction, and a fault may cost each worker one shard.\n" +
			"The same holds for a job with a pack section, whose datasets are compared instead of weights.\n\n" +
			"The report gives three times for each fault:\n\n" +
			"  recovery  from the fault to the second step committed after it\n" +
			"  pause     the longest gap between two committed steps around the fault\n" +
			"  failover  until a coordinator is the leader again\n\n" +
			"Faults scheduled after the job's last step are skipped and counted as not_made. Give the job enough steps, or use\n" +
			"--fit-steps. The report is also printed if the run is interrupted, and --report FILE is updated after each fault.\n\n" +
			"--quiet FILE reuses the quiet run from an earlier report, which halves the time to test another seed or build.\n" +
			"The job must have the same digest.\n\n" +
			"Exit codes: 0 nothing was lost and the weights are equal, 1 something was lost or differs, or a process crashed,\n" +
			"2 usage error.",
		Example: "  coordinator chaos deploy/examples/fashion.yaml --workers 3 --coordinators 3 --random 7\n" +
			"  coordinator chaos job.yaml --schedule faults.yaml --json\n" +
			"  coordinator chaos job.yaml --random 7 --count 200 --every 10s --faults kill,stop,join,leave --fit-steps --report soak.json\n" +
			"  coordinator chaos job.yaml --random 8 --count 200 --every 10s --fit-steps --quiet soak.json --report second.json\n" +
			"  coordinator chaos job.yaml --storage 's3://bucket/chaos?endpoint=http://127.0.0.1:9000' --faults fail,full,kill\n" +
			"  coordinator chaos job.yaml --netns --faults part,cut,lose,slow",
		Args: config.Args(1, "one job file"),
		RunE: func(cmd *cobra.Command, args []string) error { return runChaos(cmd, args[0], c, f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.schedule, "schedule", "", "YAML file that lists the faults")
	flags.Uint64Var(&f.seed, "random", 1, "seed for random faults, used if there is no --schedule")
	flags.IntVar(&f.count, "count", 10, "number of random faults")
	flags.DurationVar(&f.every, "every", 10*time.Second, "mean time between random faults")
	flags.StringSliceVar(&f.faults, "faults", nil, fmt.Sprintf("kinds of random faults, from %s (default: all that this machine supports)", kindNames()))
	flags.BoolVar(&c.Evaluate, "evaluate", false, "end both runs with their evaluation, and kill its worker and the leader during the second")
	flags.BoolVar(&c.Netns, "netns", false, "run each process in its own network namespace, so that links really fail (requires root, ip, tc and nft)")
	flags.StringVar(&f.broker, "broker", "embedded", "embedded (one in each coordinator, as serve does by default) or external (a standalone broker)")
	flags.StringVar((*string)(&c.DataPlane), "data-plane", "", "route of all-reduce traffic: auto, mesh or broker (default: as for serve)")
	flags.IntVar(&c.Workers, "workers", 3, "initial number of workers")
	flags.IntVar(&c.Coordinators, "coordinators", 3, "number of coordinators: 1, 3 or 5")
	flags.IntVar(&c.Threads, "threads", 1, "compute threads per worker")
	flags.DurationVar(&c.WorkerTimeout, "worker-timeout", 3*time.Second, "consider a worker lost after it has been silent for this long")
	flags.StringVar(&c.Storage, "storage", "", "URL of an empty prefix on an S3-compatible store to keep the runs in, cleaned up on success;\n"+
		"the faults full, fail and slow affect requests to it")
	flags.StringVar(&f.folder, "folder", "", "new folder for process state and logs (default: a temporary folder, removed on success)")
	flags.StringArrayVar(&f.set, "set", nil, "override a job key, e.g. --set steps=40 (repeatable)")
	flags.BoolVar(&f.fit, "fit-steps", false, "measure the training speed first, then set the steps so that the job outlasts the schedule by 15%")
	flags.StringVar(&f.quiet, "quiet", "", "reuse the quiet run from this earlier report (--report or --json) of the same job;\n"+
		"with --fit-steps, reuse its number of steps too")
	flags.StringVar(&f.report, "report", "", "also write the report to this JSON file, updated after each fault")
	flags.BoolVar(&f.json, "json", false, "print JSON on standard output; everything else goes to standard error")
	return cmd
}

func kindNames() string {
	var names []string
	for _, k := range chaos.Kinds() {
		names = append(names, string(k))
	}
	return strings.Join(names, ", ")
}

func runChaos(cmd *cobra.Command, file string, c chaos.Config, f chaosFlags) error {
	err := f.job(cmd.Context(), file, &c, func(text string) { fmt.Fprintln(cmd.ErrOrStderr(), text) })
	if err != nil {
		return config.Usage(err)
	}
	if folder := filepath.Dir(f.report); f.report != "" {
		if info, err := os.Stat(folder); err != nil || !info.IsDir() {
			return config.Usagef("--report %s: there is no folder %s", f.report, folder)
		}
		if filepath.Clean(f.report) == filepath.Clean(f.quiet) {
			return config.Usagef("--report would overwrite %s, the input of --quiet; choose another file", f.report)
		}
	}
	switch f.broker {
	case "embedded":
	case "external":
		c.External = true
	default:
		return config.Usagef("--broker is %q; it must be embedded or external", f.broker)
	}
	if c.Netns { // before the other faults that its lack would cause
		if err := chaos.CheckNetns(); err != nil {
			return config.Usagef("--netns: %w", err)
		}
	}
	if c.Schedule, err = f.load(cmd, c); err != nil {
		return config.Usage(err)
	}
	if err := c.Validate(); err != nil {
		return config.Usage(err)
	}
	if c.Binaries.Coordinator, err = exec.LookPath(os.Args[0]); err != nil { // The executable itself may be named pupil.
		return err
	}
	if c.Binaries.Worker, err = local.WorkerBinary(""); err != nil {
		return err
	}
	if f.folder == "" {
		if c.Folder, err = os.MkdirTemp("", "pupil-chaos-"); err != nil {
			return err
		}
	} else if err := os.Mkdir(f.folder, 0o755); err != nil {
		return config.Usagef("--folder: %w; it must be a new folder", err)
	} else if c.Folder, err = filepath.Abs(f.folder); err != nil { // the processes start in other folders
		return err
	}
	messages := cmd.ErrOrStderr()
	c.Say = func(line string) { fmt.Fprintln(messages, line) }
	if f.report != "" {
		c.Keep = func(r *chaos.Report) {
			if err := writeReport(f.report, r); err != nil {
				c.Say(err.Error())
			}
		}
	}
	config.OutlivePipes()
	ctx, stop := interrupt.Context(cmd.Context())
	defer stop()
	r, err := chaos.Run(ctx, c)
	if r == nil {
		return fmt.Errorf("%w; logs are in %s", err, c.Folder)
	}
	if err == nil && f.folder == "" {
		_ = os.RemoveAll(c.Folder) // of no use, and the system's to clean
		r.Folder = ""
		if c.Storage != "" {
			if err := c.RemoveRuns(ctx); err != nil {
				c.Say("the runs remain in the store: " + err.Error())
			}
		}
	}
	if f.report != "" {
		err = errors.Join(err, writeReport(f.report, r))
	}
	if f.json {
		return errors.Join(err, printJSON(cmd.OutOrStdout(), r))
	}
	printChaos(cmd.OutOrStdout(), r)
	return err
}

// job reads the job, and the quiet run that it is compared with where there is one: --fit-steps then takes the steps of that.
func (f chaosFlags) job(ctx context.Context, file string, c *chaos.Config, notice func(string)) (err error) {
	load := func(overrides ...string) (*job.Spec, error) {
		spec, err := job.Load(file, slices.Concat(f.set, overrides))
		if err != nil {
			return nil, err
		}
		return stage.Pin(ctx, spec, c.Spec, notice)
	}
	if c.Spec, err = load(); err != nil {
		return err
	}
	if f.quiet != "" {
		if c.Quiet, err = chaos.LoadQuiet(f.quiet); err != nil {
			return err
		}
	}
	if !f.fit {
		return nil
	}
	if slices.ContainsFunc(f.set, func(o string) bool { return strings.HasPrefix(o, "steps=") || strings.HasPrefix(o, "epochs=") }) {
		return errors.New("--fit-steps sets the length of the job; remove --set steps and --set epochs")
	}
	refit := func(steps int) (*job.Spec, error) { return load(fmt.Sprintf("steps=%d", steps)) }
	if c.Quiet == nil {
		c.Refit = refit
		return nil
	}
	c.Spec, err = refit(c.Quiet.Steps)
	return err
}

// writeReport puts a report into a file, which is always whole.
func writeReport(file string, r *chaos.Report) error {
	if err := disk.Write(file, 0o600, func(w io.Writer) error { return printJSON(w, r) }); err != nil {
		return fmt.Errorf("--report: %w", err)
	}
	return nil
}

// load reads or draws the schedule.
func (f chaosFlags) load(cmd *cobra.Command, c chaos.Config) (chaos.Schedule, error) {
	if f.schedule != "" {
		for _, other := range []string{"random", "count", "every", "faults"} {
			if cmd.Flags().Changed(other) {
				return chaos.Schedule{}, fmt.Errorf("--%s applies only to random faults, not to --schedule", other)
			}
		}
		return chaos.LoadSchedule(f.schedule)
	}
	if f.count < 1 || f.every < time.Second {
		return chaos.Schedule{}, fmt.Errorf("--count is %d and --every %s; they must be at least 1 and 1s", f.count, f.every)
	}
	var kinds []chaos.Kind
	for _, name := range f.faults {
		k := chaos.Kind(name)
		if !k.Known() {
			return chaos.Schedule{}, fmt.Errorf("--faults has %q; the kinds are %s", name, kindNames())
		}
		if k == chaos.Part && !c.Netns {
			return chaos.Schedule{}, errors.New("the fault part requires --netns: on loopback, only workers can be cut off")
		}
		kinds = append(kinds, k)
	}
	if kinds == nil {
		kinds = chaos.Able(c.Storage != "")
	}
	return chaos.Random(f.seed, f.count, f.every, kinds, c.Netns), nil
}

func printChaos(w io.Writer, r *chaos.Report) {
	t := newTable(w)
	row := func(name string, format string, values ...any) {
		t.row(name, fmt.Sprintf(format, values...))
	}
	yes := map[bool]string{true: "yes", false: "NO"}
	row("outcome", "%s after %s, in %s", r.Outcome, count(r.Steps, "step"), count(int(r.Generations), "generation"))
	row("faults", "%d of %d planned; %d found nobody to strike, %d were due after the end", r.Faults, r.Planned, r.Skipped, r.NotMade)
	if r.Complete {
		row("weights as in quiet", "%s: %s", yes[r.HashEqual], r.SHA256)
		row("each sample exactly once", "%s: %d lost, %d repeated", yes[r.ExactlyOnce], r.SamplesLost, r.SamplesRepeated)
	}
	if r.Evaluated != "" {
		row("evaluation as in quiet", "%s", yes[r.Evaluated == r.Evaluation])
	}
	if r.Look != nil {
		row("extraction or packing", "%s", r.Look)
	}
	row("committed steps lost", "%d", r.StepsLost)
	if r.Quiet.From != "" {
		row("quiet run", "that of %s", r.Quiet.From)
	}
	row("step in quiet", "%.0f ms", 1000*r.StepSeconds)
	row("goodput", "%.0f%% at the quiet run's pace", 100*r.Goodput)
	if r.BetweenSeconds > 0 {
		row("step between faults", "%.0f ms", 1000*r.BetweenSeconds)
		row("goodput", "%.0f%% at the pace between faults", 100*r.GoodputBetween)
	}
	if r.Failovers > 0 {
		row("a leader again", "%.0f ms p50, %.0f ms p99, %.0f ms at most, of %d struck", r.Failover.P50, r.Failover.P99, r.Failover.Max, r.Failovers)
	}
	t.Flush()
	fmt.Fprintln(w)
	t = newTable(w, "ms", "faults", "recovery p50", "p99", "max", "pause p50", "p99", "max", "steps meanwhile")
	all := 0
	line := func(name string, n int, recovery, pause chaos.Quantiles, steps int) {
		row := []any{name, n}
		for _, q := range []chaos.Quantiles{recovery, pause} {
			for _, v := range []float64{q.P50, q.P99, q.Max} {
				row = append(row, fmt.Sprintf("%.0f", v))
			}
		}
		t.row(append(row, steps)...)
	}
	for _, k := range r.RecoveryBy {
		line(k.Fault, k.Faults, k.Quantiles, k.Pause, k.Steps)
		all += k.Steps
	}
	line("all", r.Faults, r.Recovery, r.Pause, all)
	t.Flush()
}
