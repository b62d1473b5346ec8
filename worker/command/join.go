package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/interrupt"
	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/job/wire"
	"pupil/internal/kernel"
	"pupil/internal/learn/featurecache"
	"pupil/internal/ops/invitation"
	"pupil/internal/ops/metrics"
	"pupil/internal/ops/tracing"
	"pupil/internal/teach/extract"
	"pupil/storage/diskcache"
	"pupil/worker/agent"
	"pupil/worker/carry"
	"pupil/worker/internal/observe"
)

// joining is what the flags of join say.
type joining struct {
	agent    agent.Config
	record   string
	memory   string
	teacher  teacherCacheFlags
	cluster  clusterFlags
	invite   inviteFlags
	member   *invitation.Member // nil: it was not invited
	endpoint metricsFlags
	traces   tracing.Config
	life     func(context.Context, *cobra.Command) context.Context
}

func joinCommand() *cobra.Command {
	j := &joining{agent: agent.Config{Version: version.String()}}
	j.traces = tracing.Config{Service: "pupil-worker", Version: j.agent.Version}
	cmd := &cobra.Command{
		Use:   "join",
		Short: "Join a cluster and work on its jobs",
		Long: "Join connects to a coordinator's broker and runs the lanes that the coordinator assigns to it, one job after\n" +
			"another. A worker can join at any time; a running job adds it at the end of a step. The coordinator supplies the\n" +
			"broker's credentials. Without --coordinator, set PUPIL_NATS_USER and PUPIL_NATS_PASSWORD.\n\n" +
			"With --invite, no other flag is needed. The same command works again after the invitation has expired.\n\n" +
			"On SIGTERM or Ctrl-C, the worker finishes its step, hands over its lanes and exits within --grace. A second\n" +
			"signal exits immediately. Either way, the job continues and its result is unchanged.",
		Example: "  worker join --invite pupil_invite_...\n" +
			"  worker join --coordinator http://10.0.0.1:7070,http://10.0.0.2:7070\n" +
			"  worker join --nats-url nats://10.0.0.1:4222 --threads 4\n" +
			"  worker join --nats-url nats://10.0.0.1:4222 --ring-listen 0.0.0.0:4223\n" +
			"  worker join --coordinator http://10.0.0.1:7070 --metrics-listen 0.0.0.0:9090 --metrics-token-file scrape",
		Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error { return j.run(cmd) },
	}
	j.life = endWithStdin(cmd)
	j.cluster.add(cmd)
	j.invite.add(cmd)
	j.endpoint.add(cmd)
	c, f := &j.agent, cmd.Flags()
	f.StringVar(&c.URL, "nats-url", "nats://127.0.0.1:4222", "URL of the broker")
	f.StringVar(&c.User, "nats-user", "", "user name for the broker")
	f.StringVar(&c.Password, "nats-password", "", "password for the broker")
	f.StringVar(&c.ID, "id", defaultID(), "name of this worker, unique in the cluster")
	f.StringVar(&c.RingListen, "ring-listen", "", fmt.Sprintf("HOST:PORT to listen on for all-reduce traffic; port 0 picks a free port (default with "+
		"--coordinator and the\nmesh data plane: the local address used to reach the broker, on port %d, or a free port if that is taken)", agent.DefaultRingPort))
	f.BoolVar(&c.RingPlain, "ring-plain", false, "serve --ring-listen without TLS, on a loopback address only; for workers on one machine, as in pupil run")
	f.StringVar(&c.RingAdvertise, "ring-advertise", "", "HOST:PORT at which other workers reach this one (default: the address of --ring-listen)")
	f.StringVar(&j.record, "record", "", "folder in which to record the images that this worker loads, for coordinator audit --record")
	j.teacher.add(f)
	f.StringVar(&j.traces.URL, "trace-otlp", "", "URL of an OpenTelemetry collector (OTLP over HTTP) for step traces, e.g. http://10.0.0.9:4318\n"+
		"(default: OTEL_EXPORTER_OTLP_ENDPOINT, if set)")
	f.IntVar(&j.traces.Every, "trace-every", tracing.DefaultEvery, "trace one in this many steps")
	f.DurationVar(&c.Grace, "grace", 30*time.Second, "time allowed for handing over lanes after SIGTERM")
	f.DurationVar(&c.Patience, "patience", 24*time.Hour, "how long to wait for a coordinator before exiting (0: forever); the worker never gives up while\n"+
		"training makes progress")
	f.IntVar(&c.Threads, "threads", system.Cores(), "compute threads; if there are more threads than lanes, several share a lane")
	f.StringVar(&j.memory, "memory", "", "memory that this worker may use, e.g. 8GB; it gets only the lanes that fit (default: the machine's, or the limit of\n"+
		"its container or ulimit; 0: no limit)")
	return cmd
}

func (j *joining) run(cmd *cobra.Command) error {
	c := &j.agent
	logger, err := config.Logger(cmd)
	if err != nil {
		return config.Usage(err)
	}
	c.Kernel, c.Logger = kernel.Class(), logger
	if c.Memory = system.UsableMemory(); j.memory != "" {
		if c.Memory, err = diskcache.ParseSize(j.memory); err != nil {
			return config.Usagef("--memory is %q; give a size such as 500MB or 8GB, or 0 for no limit", j.memory)
		}
	}
	leave, err := j.acceptInvitation(cmd, logger)
	if err != nil {
		return err
	}
	defer leave()
	if c.TLS, err = j.cluster.tls(logger); err != nil {
		return err
	}
	if len(j.cluster.addresses) > 0 && !cmd.Flags().Changed("nats-url") {
		c.URL = ""
		j.cluster.patience, j.cluster.sure = c.Patience, j.member != nil || cmd.Flags().Changed("patience")
		c.Access = func(ctx context.Context, worker, session string) (*wire.Broker, error) {
			return j.cluster.broker(ctx, c.TLS, logger, worker, session)
		}
	}
	if err := c.Validate(); err != nil {
		return config.Usage(err)
	}
	if c.Access != nil { // a cluster's worker
		observer, stop := observe.Start(c.ID, logger)
		defer stop()
		logger = observer.Logger()
		c.Observer, c.Logger = observer, logger
	}
	cache, repeated, err := j.teacher.open(logger)
	if err != nil {
		return config.Usage(err)
	}
	config.OutlivePipes()
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(garbage)
	}
	if os.Getenv("GOMEMLIMIT") == "" && c.Memory > 0 {
		debug.SetMemoryLimit(c.Memory / 10 * 9) // near its limit, a worker cannot afford garbage
	}
	if os.Getenv("GOMAXPROCS") == "" {
		// While lanes occupy all of Go's processors, a message of the ring waits 10 ms or more at each worker. With a spare one, the kernel wakes it at once.
		runtime.GOMAXPROCS(max(runtime.GOMAXPROCS(0), min(c.Threads, runtime.NumCPU())+1))
	}
	ctx, drain, stop := interrupt.Gently(context.WithoutCancel(cmd.Context())) // which ends at the first signal
	defer stop()
	c.Drain = drain
	m := metrics.NewWorker(c.Kernel)
	c.Joined = m.Joined
	closeMetrics, err := j.endpoint.start(m, logger)
	if err != nil {
		return config.Usage(err)
	}
	defer closeMetrics()
	j.traces.Instance, j.traces.Logger = c.ID, logger
	tracer, err := tracing.Start(ctx, j.traces)
	if err != nil {
		return config.Usage(err)
	}
	defer tracer.Close()
	t := &carry.Trainer{
		Threads: c.Threads, Version: c.Version, Worker: c.ID, Record: j.record, Logger: logger, Metrics: m, Tracing: tracer,
		TeacherCache: cache, RepeatCache: repeated, Attach: &mounter{}, Memory: c.Memory, Reporter: extract.Reporter{},
	}
	if c.Access != nil { // else an address in the environment may be another cluster's
		t.Attach = j.cluster.mounter(c.TLS, logger)
	}
	if t.FeatureCache, err = featurecache.FromEnvironment(os.Getenv); err != nil {
		return config.Usage(err)
	}
	if given := cmd.Flag("kernel"); given == nil || cmp.Or(given.Value.String(), "auto") == "auto" {
		t.BestKernel, c.FallbackKernel = c.Kernel, "generic"
	}
	defer t.Close()
	go c.TLS.Watch(ctx) // of its certificates, until the process ends
	defer j.followCoordinators(ctx, logger)()
	return j.explain(ctx, agent.Run(j.life(ctx, cmd), *c, t))
}

// garbage is how much of the memory in use a worker may have besides it that is not, in percent. Weights and activations hold no pointers,
// so that looking for it costs next to nothing.
const garbage = 20

// defaultID names the process.
func defaultID() string {
	host, err := os.Hostname()
	if err != nil {
		host = "worker"
	}
	return fmt.Sprintf("%s-%d", host, os.Getpid())
}

// endWithStdin adds a flag that ties a command to the process that started it, and returns the context to run in.
func endWithStdin(cmd *cobra.Command) func(context.Context, *cobra.Command) context.Context {
	tied := cmd.Flags().Bool("end-with-stdin", false, "exit when standard input is closed, for example because the parent process exited")
	return func(ctx context.Context, cmd *cobra.Command) context.Context {
		if !*tied {
			return ctx
		}
		ctx, cancel := context.WithCancelCause(ctx)
		go func() {
			_, _ = io.Copy(io.Discard, cmd.InOrStdin())
			cancel(errors.New("the parent process has exited"))
		}()
		return ctx
	}
}
