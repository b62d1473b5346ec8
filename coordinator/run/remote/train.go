package remote

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/deadline"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/ops/phases"
	"pupil/storage"
	"pupil/storage/location"
)

// TrainingOptions say what to train on a cluster.
type TrainingOptions struct {
	Job       plan.Config // its Folder gets the results, and may be in a bucket
	Flags     []string    // that shape the job, and that a later start must repeat
	Overrides []string    // of the job's keys
	Run       string      // "": a new name

	Make func(plan.Config) (*plan.Result, error) // makes the job on this machine
}

// Training takes images to a student in a folder. Each step first looks whether an earlier start has done it.
type Training struct {
	options TrainingOptions
	client  Client
	name    string // of the run
	project *project.Project
}

// OpenTraining claims the folder of a training, until Close.
func OpenTraining(o TrainingOptions) (_ *Training, err error) {
	const longest = 120 // with room for the packing run's suffix
	if err := wire.CheckName("run", cmp.Or(o.Run, "any")); err != nil || len(o.Run) > longest {
		return nil, usage.Errorf("--run is %.40q; give up to %d letters, digits, '-', '_' and '.'", o.Run, longest)
	}
	c := o.Job
	if InBucket(c.Folder) {
		if c.Folder, err = standIn(c.Folder); err != nil {
			return nil, err
		}
	}
	p, err := project.Open(c, o.Flags)
	if err != nil {
		return nil, usage.Mark(err)
	}
	return &Training{options: o, name: o.Run, project: p}, nil
}

// Close releases the folder.
func (t *Training) Close() { t.project.Close() }

// Made describes the job; nil: another machine has made it.
func (t *Training) Made() *plan.Result { return t.project.Made }

// LocalJob returns the path of the job file, or "" if its images or its student are not on this machine.
func (t *Training) LocalJob() string {
	if t.project.Made == nil || t.packs() || InBucket(t.options.Job.Folder) {
		return ""
	}
	return t.project.JobFile()
}

// standIn returns the local folder that keeps the job of a training whose results go to a store.
func standIn(url string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	parent, name, err := location.Split(url)
	return filepath.Join(cache, "pupil", "trainings", fmt.Sprintf("%.8x", sha256.Sum256([]byte(parent))), cmp.Or(name, path.Base(parent))), usage.Mark(err)
}

// Complete does whatever the training still lacks: the job, the run or the download.
func (t *Training) Complete(ctx context.Context, client Client) (*evaluate.Summary, error) {
	t.client = client.withLease()
	defer t.client.Release(ctx)
	p, folder := t.project, t.options.Job.Folder
	results, err := openPlace(ctx, folder)
	if err != nil {
		return nil, err
	}
	if p.Made != nil {
		if err := t.check(ctx); err != nil {
			return nil, usage.Mark(err)
		}
		if s, err := summaryOf(ctx, results, folder); err == nil {
			return s, t.catchUp(ctx, results)
		}
	}
	if _, err := t.client.reach(ctx); err != nil { // before anything is written
		return nil, err
	}
	if t.name, err = p.Run(t.name, RunName); err != nil {
		return nil, usage.Mark(err)
	}
	known, err := t.client.Find(ctx, t.name)
	if err != nil {
		return nil, err
	}
	if known != nil {
		if err := t.client.staysCancelled(&known.Run); err != nil {
			return nil, err
		}
	}
	if p.Made == nil && known == nil {
		if err := checkVacant(ctx, results, &wire.Record{}); err != nil {
			return nil, usage.Errorf("%s %w; choose another folder", location.Redact(folder), err)
		}
	}
	spec, err := t.job(ctx, known)
	if err != nil {
		return nil, err
	}
	if spec, err = t.adoptLength(ctx, spec, known); err != nil {
		return nil, err
	}
	if err := t.submit(ctx, spec, known); err != nil {
		return nil, err
	}
	if _, err := t.client.Await(ctx, t.name); err != nil {
		return nil, err
	}
	if spec, err = t.adoptLength(ctx, spec, nil); err != nil {
		return nil, err
	}
	if InBucket(folder) { // whose readers do not have this machine's files
		spec = nil
	}
	s, err := t.client.Download(ctx, t.name, folder, spec)
	if err != nil {
		return nil, err
	}
	return s, t.recordLeftOut(ctx, results)
}

// adoptLength returns the job with the changes of length that its run has made, and adds them to the job file. Without known, it reads the run's record.
func (t *Training) adoptLength(ctx context.Context, spec *job.Spec, known *api.Detail) (*job.Spec, error) {
	var there *job.Spec
	if known != nil {
		there = known.Spec
	} else if record, err := wire.ReadRecord(ctx, t.client.Results(t.name)); err == nil {
		there = record.Spec
	} else if !errors.Is(err, storage.ErrNotFound) {
		return nil, err
	}
	if t.project.Made == nil {
		return withLengthOf(there, spec, "")
	}
	return withLengthOf(there, spec, t.project.JobFile())
}

// withLengthOf returns a job with the changes of length that a run's has, if it differs only by these. It adds them to the job's file, unless that is "".
func withLengthOf(run, spec *job.Spec, file string) (*job.Spec, error) {
	if run == nil || !run.Follows(spec) {
		return spec, nil
	}
	adopted := *spec
	if adopted.Retime = run.Retime; file == "" {
		return &adopted, nil
	}
	return &adopted, deadline.Record(file, adopted.Retime)
}

// adoptLengthIn is withLengthOf for the job in a file. It returns nil if that cannot be loaded any more.
func adoptLengthIn(file string, overrides []string, run *job.Spec) (*job.Spec, error) {
	if spec, err := job.Load(file, overrides); err == nil {
		return withLengthOf(run, spec, file)
	}
	return nil, nil
}

// catchUp tells the project what its run has found, since coordinator download may have fetched the results without knowing the flags.
func (t *Training) catchUp(ctx context.Context, results storage.Bucket) error {
	record, err := wire.ReadRecord(ctx, results)
	if err == nil {
		_, err = adoptLengthIn(t.project.JobFile(), t.options.Overrides, record.Spec)
	}
	if err != nil && !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	return t.recordLeftOut(ctx, results)
}

// recordLeftOut notes the images that the run could not pack. The plan knew only of those in its sample.
func (t *Training) recordLeftOut(ctx context.Context, results storage.Bucket) error {
	made := t.project.Made
	report, err := packReport(ctx, results)
	if made == nil || errors.Is(err, storage.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	made.LeftOut = made.LeftOut[:0]
	for _, l := range report.LeftOut {
		made.LeftOut = append(made.LeftOut, plan.LeftOut{Picture: l.Origin, Reason: l.Reason})
	}
	return t.project.Commit(made)
}

// check returns an error unless the flags and images are those that the folder's job was made from.
func (t *Training) check(ctx context.Context) error {
	c := t.options.Job
	spec, err := job.Load(t.project.JobFile(), nil)
	if err == nil && spec.Pack != nil && (spec.Pack.Labels != c.Labels || spec.Pack.Unlabelled != c.Unlabelled || spec.Pack.Sites != packSection(c, "").Sites) {
		return fmt.Errorf("%s was started with other --labels, --unlabelled or --site; repeat the first flags to continue, or choose another folder", location.Redact(c.Folder))
	}
	return t.project.Check(ctx)
}

// job makes the job, unless the folder has it. If only the cluster has, as when a pod starts again, it returns the cluster's.
func (t *Training) job(ctx context.Context, known *api.Detail) (*job.Spec, error) {
	p := t.project
	if p.Made == nil && known != nil {
		return known.Spec, t.checkImages(known.Spec)
	}
	if p.Made == nil {
		if err := t.make(ctx); err != nil {
			return nil, err
		}
	}
	spec, err := job.Load(p.JobFile(), t.options.Overrides)
	return spec, usage.Mark(err)
}

// packs reports whether the workers pack the job's datasets. An update's are made on this machine.
func (t *Training) packs() bool { return WorkersPack(t.options.Job) && t.options.Job.Update == nil }

// checkImages refuses a job on the cluster unless it was made of this training's images.
func (t *Training) checkImages(spec *job.Spec) error {
	if !t.packs() || spec.Pack == nil {
		return usage.Errorf("run %s already exists, with other images; choose another --run, or fetch it with coordinator download", t.name)
	}
	want := packSection(t.options.Job, job.PackForTrain)
	want.Listing, want.Withheld = spec.Pack.Listing, spec.Pack.Withheld
	if want.Limit, want.FindGroups = spec.Pack.Limit, spec.Pack.FindGroups && t.options.Job.Groups == ""; *spec.Pack != *want {
		return usage.Errorf("run %s has packed other images, or with other flags; choose another --run or folder", t.name)
	}
	return nil
}

// make makes the job and records it in the folder.
func (t *Training) make(ctx context.Context) (err error) {
	c := t.project.Config()
	t.client.watch = new(phases.Stopwatch)
	t.client.watch.Enter(phases.Reading)
	if t.packs() {
		if c.Packed, err = t.client.sample(ctx, c); err != nil {
			return err
		}
	}
	t.client.Plan(&c)
	made, err := t.options.Make(c)
	if err != nil {
		return err
	}
	t.client.deadline = made.Deadline
	return t.project.Commit(made)
}

// submit starts or resumes the run, unless it is under way or has finished.
func (t *Training) submit(ctx context.Context, spec *job.Spec, known *api.Detail) error {
	if known != nil && known.Digest != spec.Digest() {
		return usage.Errorf("run %s is on the cluster with a different job; repeat the first --set flags to continue it, or choose another folder", t.name)
	}
	if known != nil && known.Phase != cluster.Failed && known.Phase != cluster.Stopped {
		if p := t.client.Priority; p != nil && *p != known.Priority && !known.Phase.Over() {
			_, err := t.client.API.Submit(ctx, api.Submission{Run: t.name, Resume: true, Priority: p})
			return err
		}
		return nil
	}
	if err := t.client.SubmitPlanned(ctx, t.name, spec, t.project.JobFile(), t.options.Overrides, t.project.Made); err != nil {
		return err
	}
	t.client.Notice(fmt.Sprintf("submitted as %s; it continues without this machine, and the same command fetches the student", t.name))
	return nil
}
