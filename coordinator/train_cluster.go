package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"syscall"

	"github.com/spf13/cobra"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/project"
	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/coordinator/newjob"
	"pupil/coordinator/wire"
	"pupil/internal/cli/config"
	"pupil/storage"
	"pupil/storage/location"
)

// clusterTraining is `train --for-cluster`. Each step first looks whether an earlier start has done it.
type clusterTraining struct {
	cmd      *cobra.Command
	client   *api.Client
	machines *machineFlags
	flags    runFlags
	name     string // of the run
	project  *project.Project
}

func trainOnCluster(cmd *cobra.Command, c newjob.Config, machines *machineFlags, flags runFlags, name string) error {
	if flags.page != "" {
		return config.Usagef("--page is for runs on this machine; a cluster has its own dashboard, at the coordinator's address")
	}
	const longest = 120 // with room for the packing run's suffix
	if err := wire.CheckName("run", cmp.Or(name, "any")); err != nil || len(name) > longest {
		return config.Usagef("--run is %.40q; give up to %d letters, digits, '-', '_' and '.'", name, longest)
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	folder := c.Folder
	if inBucket(folder) {
		var err error
		if c.Folder, err = standIn(folder); err != nil {
			return err
		}
	}
	p, err := project.Open(c, choices(cmd))
	if err != nil {
		return config.Usage(err)
	}
	defer p.Close()
	t := &clusterTraining{cmd: cmd, machines: machines, flags: flags, name: name, project: p}
	var s *local.Summary
	err = machines.client.use(func(client *api.Client) (err error) {
		t.client = client
		s, err = t.run(ctx, folder)
		return err
	})
	if err != nil {
		return err
	}
	file := ""
	if flags.made = p.Made; p.Made != nil {
		defer printFallback(cmd.ErrOrStderr(), p.Made)
	}
	if p.Made != nil && !workersPack(c) && !inBucket(folder) {
		file = p.JobFile()
	}
	return flags.conclude(cmd.OutOrStdout(), file, s, nil)
}

// standIn returns the local folder that keeps the job of a training whose results go to a store.
func standIn(url string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	parent, name, err := location.Split(url)
	return filepath.Join(cache, "pupil", "trainings", fmt.Sprintf("%.8x", sha256.Sum256([]byte(parent))), cmp.Or(name, path.Base(parent))), config.Usage(err)
}

func (t *clusterTraining) run(ctx context.Context, folder string) (*local.Summary, error) {
	p, messages := t.project, t.cmd.ErrOrStderr()
	results, err := openPlace(ctx, folder)
	if err != nil {
		return nil, err
	}
	if p.Made != nil {
		if err := p.Check(ctx); err != nil {
			return nil, config.Usage(err)
		}
		if s, err := summaryOf(ctx, results, folder); err == nil {
			return s, nil
		}
	}
	if _, err := t.client.Members(ctx); err != nil { // before anything is written
		return nil, err
	}
	if t.name, err = p.Run(t.name, runName); err != nil {
		return nil, config.Usage(err)
	}
	known, err := findRun(ctx, t.client, t.name)
	if err != nil {
		return nil, err
	}
	if p.Made == nil && known == nil {
		if err := checkVacant(ctx, results, &wire.Record{}); err != nil {
			return nil, config.Usagef("%s %w; choose another folder", location.Redact(folder), err)
		}
	}
	spec, err := t.job(ctx, known)
	if err != nil {
		return nil, err
	}
	if err := t.submit(ctx, spec, known); err != nil {
		return nil, err
	}
	if _, err := awaitRun(ctx, t.client, t.name, messages); err != nil {
		return nil, err
	}
	s, err := download(ctx, t.client, t.name, folder, messages)
	if err != nil {
		return nil, err
	}
	if inBucket(folder) {
		return s, nil
	}
	return s, adoptRecord(ctx, results, spec)
}

// job makes the job, unless the folder has it. If only the cluster has, as when a pod starts again, it returns the cluster's.
func (t *clusterTraining) job(ctx context.Context, known *api.Detail) (spec *job.Spec, err error) {
	p, c := t.project, t.project.Config()
	if p.Made == nil {
		taken := config.Usagef("run %s already exists, with other images; choose another --run, or fetch it with coordinator download", t.name)
		if known != nil && !workersPack(c) {
			return nil, taken
		}
		if workersPack(c) {
			if c.Packed, err = packOnCluster(ctx, t.client, t.name+"-pack", c, t.cmd.ErrOrStderr()); err != nil {
				return nil, err
			}
		}
		if known != nil && known.Spec.Dataset.Train != c.Packed.Train {
			return nil, taken
		} else if known != nil {
			return known.Spec, nil
		}
		if err := t.make(c); err != nil {
			return nil, err
		}
	}
	spec, err = job.LoadWith(p.JobFile(), t.flags.set)
	return spec, config.Usage(err)
}

func (t *clusterTraining) make(c newjob.Config) error {
	t.machines.workers = t.flags.workers
	if err := t.machines.fill(t.cmd, &c); err != nil {
		return err
	}
	made, err := makeJob(t.cmd, c)
	if err != nil {
		return err
	}
	where, _ := t.machines.advice(made, c)
	printMade(t.cmd.ErrOrStderr(), made, c, where)
	return t.project.Commit(made)
}

// submit starts or resumes the run, unless it is under way or has finished.
func (t *clusterTraining) submit(ctx context.Context, spec *job.Spec, known *api.Detail) error {
	if known != nil && known.Digest != spec.Digest() {
		return config.Usagef("run %s is on the cluster with a different job; repeat the first --set flags to continue it, or choose another folder", t.name)
	}
	if known != nil && known.Phase != cluster.Failed && known.Phase != cluster.Stopped {
		return nil
	}
	in := api.Submission{Run: t.name, Spec: spec, Evaluate: true}
	if made := t.project.Made; made != nil {
		in.MaxWorkers = made.MaxWorkers
	}
	if record, err := wire.ReadRecord(ctx, resultsOf(t.client, t.name)); err == nil {
		in.Resume = record.Digest == spec.Digest() // also if the cluster no longer lists it
	}
	if _, err := deliver(ctx, t.client, in, true, t.cmd.ErrOrStderr()); err != nil {
		return err
	}
	fmt.Fprintf(t.cmd.ErrOrStderr(), "submitted as %s; it continues without this machine, and the same command fetches the student\n", t.name)
	return nil
}

// adoptRecord lets a downloaded run name this machine's copies of its images and models, where `worker eval` and --start-from look for them.
func adoptRecord(ctx context.Context, folder storage.Bucket, here *job.Spec) error {
	record, err := wire.ReadRecord(ctx, folder)
	if err != nil || record.Digest != here.Digest() {
		return err
	}
	record.Spec, record.Models = here, wire.Models{}
	data, err := json.MarshalIndent(record, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, folder, wire.RecordName, append(data, '\n'))
}
