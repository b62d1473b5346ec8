package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/cli/config"
	"pupil/internal/kernel"
	"pupil/worker/internal/benchmark"
)

// benchReport is what bench finds.
type benchReport struct {
	Version   string            `json:"version"`
	Processor string            `json:"processor"`
	Platform  string            `json:"platform"`
	Kernel    string            `json:"kernel"`
	Class     string            `json:"class"`
	Threads   int               `json:"threads"`
	Checks    []benchmark.Check `json:"checks"`
	Speeds    []benchmark.Speed `json:"speeds,omitempty"`
}

func benchCommand() *cobra.Command {
	var r benchReport
	var asJSON, bitsOnly bool
	var duration time.Duration
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Check that this machine computes the same bits as others, and measure its speed",
		Long: "Bench decodes and augments an image, trains a small student, and runs it and a small transformer. It compares\n" +
			"the results with the SHA-256s recorded for the kernel class, and exits with code 1 if they differ.\n\n" +
			"It then times the default student (MobileNetV3-Large) and teacher (DINOv2-S) at 224 pixels, with random weights.\n" +
			"Each speed is that of the fastest batch, without loading images. It needs no files and downloads nothing.",
		Example: "  worker bench\n" +
			"  worker bench --threads 1 --json\n" +
			"  worker bench --bits --kernel generic",
		Args: config.Args(0, "no arguments"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if r.Threads < 1 || r.Threads > 1024 {
				return config.Usagef("--threads is %d; it must be 1 to 1024", r.Threads)
			}
			if duration <= 0 {
				return config.Usagef("--duration is %s; it must be positive", duration)
			}
			if bitsOnly {
				duration = 0
			}
			if !asJSON {
				return r.run(cmd.Context(), cmd.OutOrStdout(), duration)
			}
			err := r.run(cmd.Context(), io.Discard, duration)
			return errors.Join(err, json.NewEncoder(cmd.OutOrStdout()).Encode(r))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&bitsOnly, "bits", false, "only check the bits")
	f.DurationVar(&duration, "duration", 2*time.Second, "time spent measuring each speed")
	f.IntVar(&r.Threads, "threads", system.Cores(), "compute threads")
	f.BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

// run fills in the report, and prints each line as soon as it is known. A duration of 0 leaves out the speeds.
func (r *benchReport) run(ctx context.Context, w io.Writer, duration time.Duration) (err error) {
	row := func(name, format string, args ...any) {
		fmt.Fprintf(w, "%-13s %s\n", name, fmt.Sprintf(format, args...))
	}
	r.Version, r.Processor, r.Platform = version.String(), benchmark.Processor(), runtime.GOOS+"/"+runtime.GOARCH
	r.Kernel, r.Class = kernel.Name(), kernel.Class()
	row("version", "%s", r.Version)
	row("processor", "%s (%s)", r.Processor, r.Platform)
	row("kernel", "%s (class %s)", r.Kernel, r.Class)
	row("threads", "%d", r.Threads)
	if r.Checks, err = benchmark.Bits(r.Threads); err != nil {
		return err
	}
	differs := r.verdict()
	if differs == nil {
		row("bits", "all %d checks match", len(r.Checks))
	} else {
		row("bits", "differ")
	}
	if duration == 0 {
		return differs
	}
	return errors.Join(differs, benchmark.Measure(ctx, r.Threads, duration, func(s benchmark.Speed) {
		r.Speeds = append(r.Speeds, s)
		row(s.Name, "%.1f images/s", s.ImagesPerSecond)
	}))
}

// verdict returns an error that names the failed checks, if there are any.
func (r *benchReport) verdict() error {
	var failed []string
	for _, c := range r.Checks {
		if c.SHA256 != c.Expected {
			failed = append(failed, c.Name)
		}
	}
	if failed == nil {
		return nil
	}
	return fmt.Errorf("the bits differ from those of the class %s in: %s; keep this machine out of clusters, and report the output of `worker bench --json`",
		r.Class, strings.Join(failed, ", "))
}
