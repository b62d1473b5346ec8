package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/cpu"

	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/kernel"
)

// contest compares Pupil's speed with that of its peers. They take turns, so that a busy machine slows them all alike.
type contest struct {
	python     string
	only       string // selects cases by name
	rounds     int
	limit      time.Duration
	keepMemory bool
	folder     string // temporary; shared with the peers
}

// command returns a subcommand that has the contest's flags.
func (c *contest) command(name, short string, run func(context.Context) error) *cobra.Command {
	cmd := &cobra.Command{Use: name, Short: short, Args: config.Args(0, "no arguments")}
	f := cmd.Flags()
	f.StringVar(&c.python, "python", "", "a Python that has the peers (default: that of .ci/peers)")
	f.StringVar(&c.only, "only", "", "run only the cases whose names match this regular expression")
	f.IntVar(&c.rounds, "rounds", 7, "turns of each program in each case")
	f.DurationVar(&c.limit, "limit", 2*time.Minute, "start no further round of a case after this time")
	// Turning this off can double Pupil's lead. OMP_WAIT_POLICY=passive flatters it too, by a fifth against torch.compile.
	f.BoolVar(&c.keepMemory, "keep-memory", true, "let the peers reuse freed memory, which saves them page faults")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		if c.rounds < 1 {
			return config.Usagef("--rounds is %d; give 1 or more", c.rounds)
		}
		if err := c.findPython(cmd.Context()); err != nil {
			return err
		}
		if c.folder, err = os.MkdirTemp("", "pupil-bench-"); err != nil {
			return err
		}
		defer os.RemoveAll(c.folder)
		fmt.Printf("Kernel %s. Medians of up to %d rounds, with their range. A ratio above 1 means that Pupil is faster.\n", kernel.Name(), c.rounds)
		return run(cmd.Context())
	}
	return cmd
}

// findPython installs the peers, unless the user has named a Python that has them.
func (c *contest) findPython(ctx context.Context) error {
	if c.python != "" {
		return nil
	}
	install := exec.CommandContext(ctx, ".ci/peers")
	install.Stderr = os.Stderr
	path, err := install.Output()
	if err != nil {
		return fmt.Errorf("run .ci/peers, from the repository's folder: %w", err)
	}
	c.python = strings.TrimSpace(string(path))
	return nil
}

// hasBfloat16 reports whether the processor multiplies in bfloat16, which the peers can use.
func hasBfloat16() bool { return cpu.X86.HasAVX512BF16 || cpu.X86.HasAMXBF16 }

// eachCase measures the cases whose names match a regular expression.
func eachCase[T any](only string, cases []T, measure func(T) error) error {
	pattern, err := regexp.Compile(only)
	if err != nil {
		return config.Usagef("--only: %w", err)
	}
	chosen := slices.DeleteFunc(slices.Clone(cases), func(c T) bool { return !pattern.MatchString(fmt.Sprint(c)) })
	if len(chosen) == 0 {
		return config.Usagef("--only %s matches none of %v", only, cases)
	}
	for _, c := range chosen {
		if err := measure(c); err != nil {
			return fmt.Errorf("%v: %w", c, err)
		}
	}
	return nil
}

// cost is the time that some work took, in seconds.
type cost struct{ Wall, CPU float64 }

// timed repeats work, and returns its mean cost.
func timed(times int, work func() error) (cost, error) {
	start, before := time.Now(), system.ProcessorSeconds()
	for range times {
		if err := work(); err != nil {
			return cost{}, err
		}
	}
	return cost{time.Since(start).Seconds() / float64(times), (system.ProcessorSeconds() - before) / float64(times)}, nil
}

// entrant is one program in a contest.
type entrant struct {
	name      string
	run       func() (cost, error)
	wall, cpu []float64 // seconds in each round
}

// takeTurns runs each entrant once per round, starting with another one each time. Round 0 only warms them up.
func (c *contest) takeTurns(ctx context.Context, all ...*entrant) error {
	start := time.Now()
	for round := 0; round <= 1 || round <= c.rounds && time.Since(start) < c.limit; round++ {
		for turn := range all {
			e := all[(turn+round)%len(all)]
			took, err := e.run()
			switch {
			case ctx.Err() != nil:
				return ctx.Err()
			case err != nil:
				return fmt.Errorf("%s: %w", e.name, err)
			case round > 0:
				e.wall, e.cpu = append(e.wall, took.Wall), append(e.cpu, took.CPU)
			}
		}
	}
	return nil
}

// pair times two entrants, and prints a row under pairHeader.
func (c *contest) pair(ctx context.Context, name string, ours, theirs *entrant) error {
	if err := c.takeTurns(ctx, ours, theirs); err != nil {
		return err
	}
	fmt.Printf("| %s | %.0f ms | %.0f ms | %s | %s |\n", name, 1e3*median(ours.wall), 1e3*median(theirs.wall), ratio(theirs.wall, ours.wall), ratio(theirs.cpu, ours.cpu))
	return nil
}

func pairHeader(peer string) { header("case", "Pupil", peer, "ratio", "ratio of CPU times") }

// ratio formats the median and range of a/b, taken round by round.
func ratio(a, b []float64) string {
	ratios := make([]float64, len(a))
	for i := range a {
		ratios[i] = a[i] / b[i]
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median(ratios), slices.Min(ratios), slices.Max(ratios))
}

func median(values []float64) float64 {
	v := slices.Sorted(slices.Values(values))
	return (v[(len(v)-1)/2] + v[len(v)/2]) / 2
}
