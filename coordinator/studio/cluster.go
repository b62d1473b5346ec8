package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/job"
	"pupil/coordinator/local"
	"pupil/coordinator/stage"
	"pupil/coordinator/wire"
	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/data/refit"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/location"
)

// Cluster is where trainings run when this machine is too small for them.
type Cluster struct {
	Client  *api.Client
	Name    string        // for people
	Storage string        // URL below which the workers find the images, and leave the runs
	NewRun  func() string // a name that no run has
}

// workers returns how many there are, and the threads of the weakest.
func (c *Cluster) workers(ctx context.Context) (workers, cores int, err error) {
	s, err := c.Client.Status(ctx)
	if err != nil {
		return 0, 0, err
	}
	for _, w := range s.Workers {
		cores = min(cmp.Or(cores, w.Threads), w.Threads)
	}
	return len(s.Workers), cores, nil
}

// sentFolder is where the images of a run lie, in its storage.
const sentFolder = "pictures"

// trainOnCluster takes a training on the cluster from where it is to its end, and makes of it here what a run of this machine is. c is that
// run; place is the storage of the cluster's. Unless the studio ends meanwhile, no images are left there.
func (s *Studio) trainOnCluster(ctx context.Context, name, place string, c local.Config, stop <-chan struct{}) (err error) {
	there := s.config.Cluster
	if there == nil {
		return fmt.Errorf("this training runs on a cluster, as %s; to continue it, start the studio with --cluster again", name)
	}
	run, err := location.Open(ctx, place)
	if err != nil {
		return err
	}
	defer func() {
		if s.closing() {
			return
		}
		const patience = 10 * time.Second
		late, end := context.WithTimeout(context.WithoutCancel(ctx), patience)
		defer end()
		if err != nil { // it may be over, or never have begun
			_, _ = there.Client.Cancel(late, name, "given up by its user")
		}
		err = errors.Join(err, forget(late, run))
	}()
	if _, err := there.Client.Run(ctx, name); isMissing(err) {
		spec, err := s.send(ctx, *c.Spec, place)
		if err != nil {
			return fmt.Errorf("upload the images to %s: %w", location.Redact(place), err)
		}
		if err := stage.Copy(ctx, spec, run, s.notice); err != nil { // the workers may have no internet
			return fmt.Errorf("copy the networks to %s: %w", location.Redact(place), err)
		}
		if _, err := there.Client.Submit(ctx, api.Submission{Run: name, Spec: spec, Storage: place, MinWorkers: 1}); err != nil {
			return err
		}
	} else if err != nil {
		return err
	}
	last, err := s.follow(ctx, name, c.Display, stop)
	if err != nil || s.closing() {
		return err
	}
	c.Display.Close()
	if last.Phase == cluster.Failed {
		return fmt.Errorf("%s: %s", name, last.Reason)
	}
	if err := fetch(ctx, run, c.Storage); err != nil {
		return err
	}
	_, err = local.Finish(ctx, c, &local.Summary{
		Job: c.Spec.Name, Outcome: string(last.Phase), Steps: last.Step, TotalSteps: last.Total, Workers: len(last.Workers), Loss: last.Loss,
		ImagesPerSecond: last.ImagesPerSecond, MutualInformation: last.MutualInformation, WeightsSHA256: last.Weights, JobDigest: last.Digest,
		Version: s.config.Version, Folder: c.Storage, Ended: time.Now().UTC(),
	})
	return err
}

func isMissing(err error) bool {
	var said *api.Error
	return errors.As(err, &said) && said.Code == api.NotFound
}

// send copies what the job needs from this machine to the run's storage, and returns the job that finds it there.
func (s *Studio) send(ctx context.Context, spec job.Spec, place string) (*job.Spec, error) {
	inputs := map[string]*string{"train": &spec.Dataset.Train, "test": &spec.Dataset.Test, "start": &spec.Student.Init}
	if spec.Teacher != nil {
		spec.Teacher = new(*spec.Teacher)
		inputs["teacher"], inputs["second"] = &spec.Teacher.Model, &spec.Teacher.Second.Model
	}
	for name, at := range inputs {
		if !location.Local(*at) {
			continue
		}
		source, file := *at, ""
		if info, err := os.Stat(system.FilePath(strings.TrimPrefix(source, "file://"))); err == nil && !info.IsDir() { // weights are one
			if source, file, err = location.Split(source); err != nil {
				return nil, err
			}
		}
		from, err := location.Open(ctx, source)
		if err != nil {
			return nil, err
		}
		url, err := location.Join(place, sentFolder+"/"+name)
		if err != nil {
			return nil, err
		}
		to, err := location.Open(ctx, url)
		if err != nil {
			return nil, err
		}
		if err := storage.Copy(ctx, from, to, file, s.sent); err != nil {
			return nil, err
		}
		if file != "" {
			if url, err = location.Join(url, file); err != nil {
				return nil, err
			}
		}
		*at = url
	}
	return &spec, nil
}

// sent shows on the page how many bytes are at the cluster.
func (s *Studio) sent(done, total int64) {
	const mega = 1e6
	s.change(func(t *Training) {
		t.Stage, t.Doing, t.Done, t.Total = stagePreparing, "uploading the images to the cluster (MB)", int(done/mega), int(total/mega)
	})
}

// follow shows a run until it is over. A user who stops the training cancels it; the end of the studio leaves it alone.
func (s *Studio) follow(ctx context.Context, run string, display local.Display, stop <-chan struct{}) (*api.Run, error) {
	client := s.config.Cluster.Client
	watching, end := context.WithCancel(ctx)
	defer end()
	refused := make(chan error, 1)
	go func() {
		select {
		case <-stop:
			if _, err := client.Cancel(ctx, run, "cancelled by the user"); err != nil {
				refused <- err
				end()
			}
		case <-s.close:
			end()
		case <-watching.Done():
		}
	}()
	said, step := "", 0
	last, err := client.Follow(watching, run, func(r *api.Run) {
		if r.StepSeconds > 0 && r.Step > step {
			step = r.Step
			display.Progress(r.Report())
		}
		if r.Reason != "" && r.Reason != said && !r.Phase.Over() {
			said = r.Reason
			s.notice(r.Reason)
		}
		s.change(func(t *Training) { t.Stage, t.Doing = stageTraining, "" })
		new(local.LookProgress).Report(r.Look, display)
	})
	if s.closing() {
		return nil, nil
	}
	select {
	case err = <-refused:
	default:
	}
	if err == nil && last == nil {
		err = fmt.Errorf("the cluster no longer knows %s", run)
	}
	return last, err
}

// fetch brings a run's checkpoints and its student here.
func fetch(ctx context.Context, run storage.Bucket, folder string) error {
	if err := disk.RemoveAll(folder); err != nil { // what an interrupted copy has left
		return err
	}
	to, err := openFolder(ctx, folder)
	if err != nil {
		return err
	}
	for _, prefix := range []string{checkpoint.Folder + "/", refit.Folder + "/", wire.StudentFolder + "/", wire.AnswersName, wire.RecordName} { // the record last: without it there is no run
		if err := storage.Copy(ctx, run, to, prefix, func(int64, int64) {}); err != nil {
			return err
		}
	}
	return nil
}

// forget removes the images from a run's storage, and their features, which reveal much of them.
func forget(ctx context.Context, run storage.Bucket) error {
	sent, err := run.List(ctx, sentFolder+"/")
	features, unlisted := run.List(ctx, wire.FeaturesFolder+"/")
	err = errors.Join(err, unlisted)
	for _, o := range append(sent, features...) {
		err = errors.Join(err, run.Delete(ctx, o.Key))
	}
	return err
}
