package command

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/internal/ops/tracing"
	"pupil/storage/location"
)

func trainCommand() *cobra.Command {
	f := newTrainFlags()
	cmd := &cobra.Command{
		Use:   "train IMAGES FOLDER",
		Short: "Train a student on your images",
		Long: "Train makes a job from your images as `pupil init` does, runs it on this machine, and leaves FOLDER/student\n" +
			"and FOLDER/summary.json. FOLDER/job/job.yaml explains each choice, and FOLDER/train.log has the details that\n" +
			"only --verbose prints. Your images are never modified.\n\n" +
			"IMAGES can have one folder per class, a label file such as labelling tools export, or class names in the file\n" +
			"names. If you have few labels or none, use --unlabelled or --classes. If the student will be used with another\n" +
			"camera or at another place, give --site some images from there; see docs/sites.md.\n\n" +
			"With --best, FOLDER/best is the student, its teacher, or a cascade in which the teacher answers where the student\n" +
			"is unsure; see docs/best.md.\n\n" +
			"To make a network that you already have smaller and faster, pass it to --teacher and add --shrink.\n" +
			"For a microcontroller or an NPU, add --integer, or give its memory with --flash and --ram.\n\n" +
			"--minutes covers everything but downloads, from reading the images to the final evaluation. If all images have\n" +
			"labels and the time is too short for a teacher, the student learns from the labels alone. A run that has stopped\n" +
			"gaining on its validation images ends early. More minutes buy more pixels, a better teacher and more views for it.\n\n" +
			"With --for-cluster, a cluster's workers extract, train and evaluate, and this machine may leave once the job is\n" +
			"submitted. The same run first packs IMAGES that are in a bucket, and FOLDER may then be in one too.\n\n" +
			"After Ctrl-C or a crash, the same command continues, with other --cores or --workers if you like. Once the student\n" +
			"is finished, it prints the result again.\n\n" +
			"Exit codes: 0 the student is finished, 1 training failed or was stopped, 2 usage error, 5 the model misses --min-accuracy.",
		Example: "  pupil train photos/ flowers --minutes 5\n" +
			"  pupil predict flowers/student new/\n\n" +
			"  pupil train photos/ flowers --best --max-ms 100\n" +
			"  pupil train photos/ flowers --labels export.json\n" +
			"  pupil train s3://bucket/photos flowers --for-cluster\n" +
			"  pupil train photos/ parts --matters orientation,size\n" +
			"  pupil train few/ flowers --unlabelled many/\n" +
			"  pupil train photos/ flowers --site greenhouse/ --site field/\n" +
			"  pupil train photos/ smaller --teacher model/ --shrink 0.5\n" +
			"  pupil train photos/ camera --flash 500kB --ram 256kB\n" +
			"  pupil train photos/ finder --task boxes --classes 'raccoon,cat'\n" +
			"  pupil train many/ flowers --classes 'rose,tulip,daisy' --about 'kinds of flowers'",
		Args: config.Args(2, "a folder of images and a folder for the student"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := f.job.config(cmd, args[0], args[1])
			if err != nil {
				return err
			}
			return f.start(cmd, c)
		},
	}
	f.job.add(cmd.Flags(), "time budget for everything but downloads, in minutes")
	f.add(cmd)
	return cmd
}

// trainFlags are those of the commands that make a job and run it: train and update.
type trainFlags struct {
	job           jobFlags
	machine       machineFlags
	run           runFlags
	name          string // of a cluster's run
	keepCancelled bool
	verbose       bool
	planned       func() // is called when a cluster's job has been made
}

func newTrainFlags() *trainFlags {
	return &trainFlags{
		machine: machineFlags{workers: 1},
		planned: func() {},
		run:     runFlags{least: 1, respawn: usualRespawns, dataPlane: string(wire.LocalPlane), traces: tracing.Config{Every: tracing.DefaultEvery}},
	}
}

// add declares the flags that say where the job runs.
func (f *trainFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	f.run.addShared(flags)
	flags.IntVar(&f.machine.cores, "cores", 0, "cores for the training steps (default: this machine's, or its container's limit)")
	flags.StringVar(&f.machine.memory, "memory", "", "memory to plan for, e.g. 16GB (default: this machine's, or its container's limit)")
	flags.BoolVar(&f.machine.cluster, "for-cluster", false, "train on the cluster at --coordinator, and download the student")
	flags.StringVar(&f.machine.network, "network", "", "with --for-cluster, the speed of each worker's link, e.g. 100Mbit or 10Gbit (default: measured, or else 1Gbit)")
	flags.StringVar(&f.name, "run", "", "with --for-cluster, the name of the run (default: FOLDER-DATE-TIME)")
	flags.Int("priority", 0, "with --for-cluster, "+priorityHelp)
	flags.BoolVar(&f.keepCancelled, "keep-cancelled", false, "with --for-cluster, never resume a cancelled run, and exit with 3; for whatever restarts this command")
	flags.BoolVar(&f.verbose, "verbose", false, "print every choice and figure, as in FOLDER/"+logFile)
	f.machine.client.addReach(cmd)
}

// start trains here or on a cluster.
func (f *trainFlags) start(cmd *cobra.Command, c plan.Config) error {
	c.Set = append(c.Set, f.run.set...)
	f.run.console = &console{messages: cmd.ErrOrStderr(), verbose: f.verbose, folder: c.Folder}
	f.run.further = func(s *evaluate.Summary) string { return goingFurther(s, c, choices(cmd)) }
	if f.machine.cluster {
		return f.trainOnCluster(cmd, c)
	}
	if cmd.Flags().Changed("run") {
		return config.Usagef("--run names a cluster's run, so it needs --for-cluster")
	}
	if p := priorityOf(cmd); p != nil && *p != 0 {
		return config.Usagef("--priority orders a cluster's runs, so it needs --for-cluster")
	}
	if f.keepCancelled {
		return config.Usagef("--keep-cancelled is about a cluster's run, so it needs --for-cluster")
	}
	if cmd.Flags().Changed("network") {
		return config.Usagef("--network describes a cluster's links, so it needs --for-cluster")
	}
	if err := f.machine.fill(cmd, &c); err != nil {
		return err
	}
	if err := f.run.check(); err != nil {
		return config.Usage(err)
	}
	return train(cmd, c, f.run)
}

// train does whatever the folder still lacks: the job, the run or its evaluation.
func train(cmd *cobra.Command, c plan.Config, run runFlags) error {
	p, err := project.Open(c, choices(cmd))
	if err != nil {
		return config.Usage(err)
	}
	defer p.Close()
	messages := cmd.ErrOrStderr()
	if here := system.Cores(); c.Cores > here && p.Made == nil {
		return config.Usagef("--cores is %d, but this machine has %d; to plan for other machines, use pupil init", c.Cores, here)
	} else if c.Cores > here {
		run.console.notice(fmt.Sprintf("--cores is %d, but this machine has %d, on which the run continues", c.Cores, here))
		c.Cores = here
	}
	if p.Made != nil {
		if err := p.Check(cmd.Context()); err != nil {
			return config.Usage(err)
		}
		if err := p.Repair(cmd.Context(), run.console.notice); err != nil {
			return err
		}
	}
	if p.Made == nil {
		planned := p.Config()
		planned.Stopwatch = new(phases.Stopwatch)
		made, err := run.console.makeJob(cmd, planned, func(*plan.Result) string { return "on this machine" })
		if err != nil {
			return err
		}
		if err := p.Commit(made); err != nil {
			return err
		}
		run.console.save()
		debug.FreeOSMemory() // the workers need it
		run.planning = planned.Stopwatch.Read()
	}
	defer run.console.save()
	defer printFallback(messages, p.Made)
	run.storage, run.resume, run.made = c.Folder, p.Started(), p.Made
	run.worker, run.cores, run.hint = c.WorkerBinary, c.Cores, commandLine()
	return runJob(cmd, p.JobFile(), run)
}

// choices returns the flags that shape the job, sorted, as a shell takes them.
func choices(cmd *cobra.Command) (words []string) {
	others := []string{
		"json", "verbose", "page", "workers", "worker-binary", "gate", "max-loss",
		"run", "priority", "keep-cancelled", "coordinator", "token", "token-file", "tls-cert", "tls-key", "tls-ca", "patience",
		"labels", "unlabelled", "site", // compared by the images that they give
		"set",     // compared by the run
		"exactly", // compared by the student that it chooses
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		value := f.Value.String()
		usual := value == f.DefValue && f.Name != "hold-out" // whose 0 is not its default
		if !f.Changed || usual || slices.Contains(others, f.Name) {
			return
		}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			value = strings.Join(list.GetSlice(), ",")
		}
		words = append(words, "--"+f.Name+"="+shellWord(value))
	})
	slices.Sort(words)
	return words
}

// commandLine returns the command that started this process.
func commandLine() string {
	words := make([]string, len(os.Args))
	for i, arg := range os.Args {
		words[i] = shellWord(arg)
	}
	return strings.Join(words, " ")
}

// shellWord quotes an argument, without the credentials that a URL may have.
func shellWord(arg string) string {
	if strings.Contains(arg, "://") {
		arg = location.Redact(arg)
	}
	return system.Quote(arg)
}
