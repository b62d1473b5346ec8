package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
	"pupil/internal/cli/config"
	"pupil/storage/diskcache"
)

// machineFlags say which machines init plans for.
type machineFlags struct {
	workers, cores int
	memory         string
	cluster, named bool // named: the user has given the cluster's address
	client         clientFlags
}

func (f *machineFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.IntVar(&f.workers, "workers", 1, "number of cluster machines that will train the job")
	flags.IntVar(&f.cores, "cores", 0, "cores per machine (default: this machine's, or its container's limit)")
	flags.StringVar(&f.memory, "memory", "", "memory per machine, e.g. 16GB (default: this machine's; unlimited with --cores or --for-cluster)")
	flags.BoolVar(&f.cluster, "for-cluster", false, "read --workers and --cores from the cluster at --coordinator")
	f.client.addReach(cmd)
}

// fill checks the flags, and asks the cluster for what they leave open.
func (f *machineFlags) fill(cmd *cobra.Command, c *newjob.Config) (err error) {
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
	c.Workers, c.Cores = f.workers, f.cores
	if !f.cluster {
		return nil
	}
	c.ForCluster, f.named = true, cmd.Flags().Changed("coordinator")
	return f.client.use(func(client *api.Client) error {
		s, err := client.Status(cmd.Context())
		if err != nil {
			return err
		}
		if len(s.Workers) == 0 {
			return errors.New("the cluster has no workers to plan for; start them first, or give --workers and --cores instead of --for-cluster")
		}
		if !cmd.Flags().Changed("workers") {
			c.Workers = len(s.Workers)
		}
		if c.Cores == 0 { // the median: lanes move from slower workers to faster ones
			slices.SortFunc(s.Workers, func(a, b api.Worker) int { return a.Threads - b.Threads })
			c.Cores = s.Workers[(len(s.Workers)-1)/2].Threads
		}
		return nil
	})
}

// advice says which machines the estimate of a job is for, and the command that runs it there.
func (f *machineFlags) advice(r *newjob.Result, c newjob.Config) (where, command string) {
	where = "on this machine"
	if c.Workers > 1 || c.Cores > 0 {
		where = fmt.Sprintf("on %s with %s as fast as this machine's", count(r.Machines, "machine"), count(r.Cores, "core"))
	}
	if c.Workers == 1 && !f.cluster {
		return where, "coordinator run " + local.Quote(r.Job) + " --storage run"
	}
	command = "coordinator submit " + local.Quote(r.Job)
	if f.cluster && f.named {
		command += " --coordinator " + local.Quote(strings.Join(f.client.addresses, ","))
	}
	if r.Machines < min(c.Workers, r.Lanes) { // the run would take a worker for each lane
		command += fmt.Sprint(" --max-workers ", r.Machines)
	}
	return where, command
}
