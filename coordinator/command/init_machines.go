package command

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/front"
	"pupil/internal/base/system"
	"pupil/internal/cli/config"
	"pupil/internal/job"
	"pupil/storage/diskcache"
)

// machineFlags say which machines init plans for.
type machineFlags struct {
	workers, cores  int
	memory, network string
	cluster, named  bool // named: the user has given the cluster's address
	client          clientFlags
}

func (f *machineFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.IntVar(&f.workers, "workers", 1, "number of cluster machines that will train the job")
	flags.IntVar(&f.cores, "cores", 0, "cores per machine (default: this machine's, or its container's limit)")
	flags.StringVar(&f.memory, "memory", "", "memory per machine, e.g. 16GB (default: this machine's; unlimited with --cores or --for-cluster)")
	flags.StringVar(&f.network, "network", "", "speed of each machine's link, e.g. 100Mbit or 10Gbit (default: measured with --for-cluster, otherwise 1Gbit)")
	flags.BoolVar(&f.cluster, "for-cluster", false, "plan for the workers of the cluster at --coordinator, and measure their speed and network")
	f.client.addReach(cmd)
}

// fill checks the flags, and asks the cluster for what they leave open.
func (f *machineFlags) fill(cmd *cobra.Command, c *plan.Config) (err error) {
	const most = 1 << 16
	if f.workers < 1 {
		return config.Usagef("--workers is %d; it must be at least 1", f.workers)
	}
	if f.cores < 0 || f.cores > most {
		return config.Usagef("--cores is %d; it must be 1 to %d", f.cores, most)
	}
	if f.memory != "" {
		if c.Memory, err = diskcache.ParseSize(f.memory); err != nil || c.Memory < 1e6 {
			return config.Usagef("--memory is %q; give a size with a unit, such as 500MB or 16GB", f.memory)
		}
	}
	if cmd.Flags().Changed("network") {
		if c.Network, err = parseNetwork(f.network); err != nil {
			return err
		}
	}
	c.Workers, c.Cores = f.workers, f.cores
	if !f.cluster {
		return nil
	}
	c.ForCluster, f.named = true, cmd.Flags().Changed("coordinator")
	if c.TimeWorkers == nil {
		c.TimeWorkers = func(ctx context.Context, spec *job.Spec, workers int, progress func(done, total int)) (all []recipe.Timing, err error) {
			err = f.client.use(func(client *api.Client) (err error) {
				all, err = remoteOf(cmd, client).TimeWorkers(ctx, spec, workers, progress)
				return err
			})
			return all, err
		}
	}
	return f.client.use(func(client *api.Client) error {
		workers, err := remote.AwaitWorkers(cmd.Context(), client.Status, f.client.Patience, remoteOf(cmd, client).Notice)
		if err != nil {
			return err
		}
		if len(workers) == 0 {
			return errors.New("the cluster has no workers to plan for; start them first, or wait longer with --patience")
		}
		if !cmd.Flags().Changed("workers") {
			c.Workers = len(workers)
		}
		remote.SetWorkers(c, workers)
		return nil
	})
}

// parseNetwork reads --network as bits a second. It refuses MB and GB, which could mean bits or bytes.
func parseNetwork(text string) (float64, error) {
	parts := regexp.MustCompile(`^([0-9.]+) ?([MmGg])(?:[Bb]it|[Bb]it/s|bps|b/s)$`).FindStringSubmatch(text)
	if parts == nil {
		return 0, config.Usagef("--network is %.40q; give a speed in Mbit or Gbit, such as 100Mbit or 2.5Gbit/s", text)
	}
	number, err := strconv.ParseFloat(parts[1], 64)
	bits := number * map[string]float64{"m": 1e6, "g": 1e9}[strings.ToLower(parts[2])]
	if err != nil || bits < 1e6 || bits > 1e12 {
		return 0, config.Usagef("--network is %.40q; it must be 1Mbit to 1000Gbit", text)
	}
	return bits, nil
}

// expectation says what a job gains from its machines; "": it is for one.
func expectation(r *plan.Result, c plan.Config) string {
	if r.Sooner == 0 {
		return ""
	}
	sooner := fmt.Sprintf("expect as good a student %.1f times as soon as on one machine", r.Sooner)
	if r.Speedup == 0 { // only one takes the steps
		return sooner + "\n"
	}
	source, means := " (assumed; set it with --network)", ""
	if c.Network > 0 {
		source = ""
	} else if r.Measured {
		source = " (measured)"
	}
	if r.GradientRank > 0 {
		means = fmt.Sprint(", with gradient_rank ", r.GradientRank)
	}
	return fmt.Sprintf("%s; the steps run at %.1f times the speed, on a network of %s%s%s\n", sooner, r.Speedup, recipe.Rate(r.Network), source, means)
}

// forecasts says how long the same work would take on more machines. It is "" for a job that is too short to ask.
func forecasts(all []recipe.Forecast) string {
	const short = 5 // minutes
	if len(all) == 0 || all[0].Minutes < short {
		return ""
	}
	var text strings.Builder
	fmt.Fprintf(&text, "with its planning, this job takes about %.0f minutes on one machine", all[0].Minutes)
	for _, f := range all[1:] {
		fmt.Fprintf(&text, ", %.0f on %d", max(1, f.Minutes), f.Machines)
	}
	return fmt.Sprintf("%s; more than %d gain little\n", text.String(), recipe.Pays(all))
}

// advice says which machines the estimate of a job is for, and the command that runs it there.
func (f *machineFlags) advice(r *plan.Result, c plan.Config) (where, command string) {
	where = "on this machine"
	switch {
	case r.Measured:
		where = fmt.Sprintf("on %s of the cluster", count(r.Machines, "worker"))
	case c.Threads != nil:
		where = fmt.Sprintf("on %s of the cluster, with cores as fast as this machine's", count(r.Machines, "worker"))
	case c.Workers > 1 || c.Cores > 0:
		where = fmt.Sprintf("on %s with %s as fast as this machine's", count(r.Machines, "machine"), count(r.Cores, "core"))
	}
	if c.Workers == 1 && !f.cluster {
		return where, front.Called(front.Coordinator) + " run " + system.Quote(r.Job) + " --storage run"
	}
	command = "coordinator submit " + system.Quote(r.Job)
	if f.cluster && f.named {
		command += " --coordinator " + system.Quote(strings.Join(f.client.Addresses, ","))
	}
	if r.MaxWorkers > 0 {
		command += fmt.Sprint(" --max-workers ", r.MaxWorkers)
	}
	return where, command
}
