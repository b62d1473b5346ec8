package extract

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/pause"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/teach"
	"pupil/storage"
)

// TeachConfig says what Teach does.
type TeachConfig struct {
	Trial    bool           // use only the labelled images, and cross-validate the head on them
	HeldOut  bool           // extract the held-out images' features too
	Sheet    string         // a PNG to write, with some unlabelled images of each class; "": none
	Minutes  float64        // after which it makes do with the images so far, if these show its pace; 0: no limit
	Images   int            // after which it does so, whatever the time; 0: no limit
	Store    storage.Bucket // holds the features; nil: memory does
	Progress func(done, total int)
}

// Result is a teacher's features of a job's images, with a summary of the head that was fitted to them.
type Result struct {
	wire.Look

	// Of a teacher that detects:
	Targets []string // its sure boxes in a sample of the images
	Unseen  error    // says which classes it does not find; nil: it finds all

	train *teach.Extraction
	held  model.Features
}

// Teach does what a run of a job with teacher.head or teacher.once does before its first step: it extracts the teacher's features, and fits any head
// to them. A later run on this machine finds the features in the cache.
func Teach(ctx context.Context, spec *job.Spec, t TeachConfig) (*Result, error) {
	return runTeacher(ctx, func(ctx context.Context) (*setup.Job, error) { return setup.Open(ctx, spec) }, t)
}

func runTeacher(ctx context.Context, open func(context.Context) (*setup.Job, error), t TeachConfig) (l *Result, err error) {
	c := teach.ExtractConfig{Threads: system.Threads(), Store: t.Store, Most: t.Images}
	began := pause.Now()
	if c.Cache, err = userCache(); err != nil {
		return nil, err
	}
	j, err := open(ctx)
	if err != nil {
		return nil, err
	}
	if t.Trial { // Its few seconds are for the images, and opening may take them all.
		began = pause.Now()
	}
	if t.Minutes > 0 && j.TeacherFile == nil { // A file of features leaves nothing to compute.
		c.Until = began.Add(time.Duration(t.Minutes * float64(time.Minute)))
	}
	l, held := &Result{}, &images.Set{}
	if t.HeldOut && j.Spec.Teacher.Head.Detect {
		return nil, usage.Errorf("a detector has no features of a whole image; leave out --features")
	}
	if t.HeldOut && j.Spec.Dataset.Test != "" {
		const most = 1000 // The teacher sees as many at the end of a run.
		test, err := j.OpenTest(ctx)
		if err != nil {
			return nil, err
		}
		held = images.FromDataset(test, most)
	}
	first := sync.OnceValue(pause.Now) // the pace leaves out loading, and the text tower
	c.Progress = func(done, total int) {
		since := first()
		l.Seconds = pause.Now().Sub(since).Seconds()
		t.Progress(done, total+held.Count)
	}
	var sheet sheetWriter
	if t.Sheet != "" {
		sheet = func(write func(io.Writer) error) error { return disk.Write(t.Sheet, 0o644, write) }
	}
	if err := l.fit(ctx, j, c, t.Trial, sheet); errors.Is(err, model.ErrWords) {
		return nil, usage.Mark(err)
	} else if err != nil {
		return nil, err
	}
	if warning := c.Cache.Warning(); warning != "" {
		l.Notes = append(l.Notes, warning)
	}
	c.Progress = func(done, total int) { t.Progress(l.Seen+done, l.Images+total) }
	if l.held.Width = j.TeacherFeatures(); held.Count == 0 || t.Images > 0 && l.Seen+held.Count > t.Images {
		return l, nil
	}
	return l, teach.ExtractOthers(ctx, j, held, c, func(sum string, features []float32) error {
		l.held.Add(model.Result{Sum: sum, Pooled: features})
		return nil
	})
}

// sheetWriter saves the PNG that a function writes.
type sheetWriter func(write func(io.Writer) error) error

// fit extracts the features of a job's images, and tries or fits its head. sheet may be nil.
func (l *Result) fit(ctx context.Context, j *setup.Job, c teach.ExtractConfig, isTrial bool, sheet sheetWriter) (err error) {
	defer func() {
		if err == nil {
			l.Images, l.Seen, l.Cached, l.Notes = l.train.Wanted, l.train.Seen, l.train.Cached, l.train.Notes
		}
	}()
	if !j.Spec.FitsHead() {
		l.train, err = teach.Extract(ctx, j, c)
		return err
	}
	if isTrial {
		trial, err := teach.Try(ctx, j, c)
		if err == nil {
			l.train, l.Accuracy, l.Named, l.Figure, l.Tried, l.Sites = trial.Extraction, trial.Accuracy, trial.Named, trial.Figure, trial.Tried, trial.Sites
		}
		return err
	}
	a, err := teach.AnswersOf(ctx, j, c)
	if err != nil {
		return err
	}
	l.train, l.Strays, l.Far, l.Coherence, l.Sites = a.Extraction, len(a.Strays), a.Far, a.Coherence, a.Sites
	for class, assigned := range a.Assigned {
		l.Classes = append(l.Classes, wire.ClassCount{Class: a.Head.Classes[class], Images: len(assigned)})
	}
	if j.Spec.Teacher.Head.Detect {
		return l.describeObjects(ctx, j.Data, a, sheet)
	}
	if sheet != nil {
		l.Drawn, err = drawSheet(ctx, sheet, j.Data, a)
	}
	return err
}

// Width is the number of an image's features.
func (l *Result) Width() int { return l.held.Width }

// HeldOut is the number of held-out images that have features.
func (l *Result) HeldOut() int { return len(l.held.Sums) }

// Features streams those of all images, each with its image's checksum.
func (l *Result) Features(take func(sum string, features []float32) error) (err error) {
	if l.train != nil { // Without it, workers have extracted the features.
		err = l.train.Features(take)
	}
	for i := 0; err == nil && i < len(l.held.Sums); i++ {
		err = take(l.held.Sums[i], l.held.Row(i))
	}
	return err
}
