package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/coordinator/run/remote"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/task"
)

// Cluster is where trainings run when this machine is too small for them.
type Cluster struct {
	Client *api.Client
	Name   string // for people
}

// planOnCluster has a job planned for the cluster's workers, and with their help. Without any, the job is planned for this machine and waits for one.
func planOnCluster(ctx context.Context, there *remote.Client, c *plan.Config) error {
	const patience = 3 * time.Second
	workers, err := remote.AwaitWorkers(ctx, there.API.Status, patience, there.Notice)
	if len(workers) > 0 {
		remote.SetWorkers(c, workers)
		there.Plan(c)
	}
	return err
}

// remote returns the cluster's client, which shows its progress on the page.
func (s *Studio) remote(d local.Display) remote.Client {
	if s.config.Cluster == nil {
		return remote.Client{}
	}
	return remote.Client{
		API: s.config.Cluster.Client, Notice: d.Notice, Display: func() local.Display { return d },
		Waiting: func(why string) { s.change(func(t *Training) { t.Doing = why }) },
		Meter:   func(what, unit string) task.Progress { return s.meter(what, unit) },
	}
}

// trainOnCluster takes the cluster's run of a request from where it is to its end, and leaves here what the local run c would. Unless the studio ends
// meanwhile, the run is then deleted, and with it the images and their features.
func (s *Studio) trainOnCluster(ctx context.Context, there remote.Client, w *request, c local.Config, stop <-chan struct{}) error {
	name := w.Run
	if s.config.Cluster == nil {
		return fmt.Errorf("this training runs on a cluster, as %s; to continue it, start the studio with --cluster again", name)
	}
	keep := false
	defer func() {
		if !s.closing() && !keep {
			there.Discard(ctx, name, "given up by its user")
		}
	}()
	if isThere(filepath.Join(c.Storage, wire.SummaryName)) {
		return nil
	}
	known, err := there.Find(ctx, name)
	if known == nil && err == nil {
		s.change(func(t *Training) { t.Stage = stagePreparing })
		err = there.SubmitPlanned(ctx, name, c.Spec, c.JobFile, c.Overrides, w.Made)
	}
	if err != nil {
		return err
	}
	s.change(func(t *Training) { t.Stage, t.Doing = stageTraining, "" })
	last, err := s.follow(ctx, there, name, stop)
	switch {
	case s.closing():
		return nil
	case err != nil:
		return err
	case last.Phase == cluster.Failed:
		return fmt.Errorf("%s: %s", name, last.Reason)
	case last.Phase == cluster.Finished:
		if _, err = there.Download(ctx, name, c.Storage, c.Spec); err != nil {
			keep = true
			return fmt.Errorf("the student and the images are still on the cluster, as run %s: %w", name, err)
		}
		return nil
	}
	if err := there.DownloadCheckpoints(ctx, name, c.Storage, c.Spec); err != nil {
		return err
	}
	_, err = local.Finish(ctx, c, &evaluate.Summary{
		Job: c.Spec.Name, Outcome: string(last.Phase), Steps: last.Step, TotalSteps: last.Total, Workers: len(last.Workers), Loss: last.Loss,
		ImagesPerSecond: last.ImagesPerSecond, MutualInformation: last.MutualInformation, WeightsSHA256: last.Weights, JobDigest: last.Digest,
		Version: s.config.Version, Folder: c.Storage, Ended: time.Now().UTC(),
	})
	return err
}

// follow shows a run until it is over. A user who stops the training cancels it; the end of the studio leaves it alone.
func (s *Studio) follow(ctx context.Context, there remote.Client, run string, stop <-chan struct{}) (*api.Run, error) {
	watching, end := context.WithCancelCause(ctx)
	defer end(nil)
	go func() {
		select {
		case <-stop:
			_, err := there.API.Cancel(ctx, run, "cancelled by the user")
			if said := (*api.Error)(nil); err != nil && !(errors.As(err, &said) && said.Code == api.Refused) { // which says that it has just ended
				end(err)
			}
		case <-s.close:
			end(nil)
		case <-watching.Done():
		}
	}()
	last, err := there.Follow(watching, run)
	return last, cmp.Or(context.Cause(watching), err)
}
