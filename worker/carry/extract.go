package carry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"pupil/internal/base/system"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/learn/fewshot"
	"pupil/internal/learn/stored"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/teach"
	"pupil/storage"
	"pupil/storage/diskcache"
	"pupil/worker/feed"
)

// extraction is a run whose teacher is open, from shard to shard.
type extraction struct {
	run, storage string
	job          *setup.Job
	extractor    *teach.Extractor
	answered     bool // an earlier start of the run has stored the answers
}

// Look stores the features of a shard, or gathers those of all. It implements agent.Looker. What was computed is kept while a store fails.
func (t *Trainer) Look(ctx context.Context, m wire.LookAt, progress func(wire.Looking)) (out wire.Looked, err error) {
	release, err := t.useKernel(ctx, m.Kernel)
	if err != nil {
		return out, err
	}
	defer release()
	defer system.KeepAwake()()
	defer t.keepTeachers(0)()
	err = t.tryExtract(ctx, m, &out, progress)
	passes := func(err error) bool {
		return errors.Is(err, storage.ErrUnavailable) || errors.Is(err, stored.ErrUnstored)
	}
	outage := ""
	report := func(p wire.Looking) {
		p.Outage = outage
		progress(p)
	}
	again := func() error {
		outage = refusal(err)
		report(out.Looking)
		err = t.tryExtract(ctx, m, &out, report)
		return err
	}
	for before := -1; passes(err) && ctx.Err() == nil && out.Computed > before; { // a shard may take longer than a store is waited for
		before = out.Computed
		err = retry(ctx, storeTime, passes, t.Logger.With("job", m.Run), "a store failed", again)
	}
	progress(out.Looking)
	if err == nil {
		t.Logger.Info("looked", "job", m.Run, "shard", m.Shard, "computed", out.Computed)
	}
	return out, err
}

// refusal tells operators why a shard is held up.
func refusal(err error) string {
	if system.DiskFull(err) {
		return fmt.Sprintf("the storage's disk is full; free some space within %s, or the run fails: %v", fullWait, err)
	}
	return "the storage fails: " + err.Error()
}

// tryExtract does what is left of an order, and adds that to out.
func (t *Trainer) tryExtract(ctx context.Context, m wire.LookAt, out *wire.Looked, progress func(wire.Looking)) error {
	if m.Spec.Pack != nil && !m.Packed {
		return t.tryPack(ctx, m, out, progress)
	}
	l, err := t.openExtraction(ctx, m)
	if err != nil {
		return err
	}
	out.Images, out.Done = l.extractor.Images(), l.answered || m.Shard == wire.Gather
	progress(out.Looking)
	l.extractor.Computed = func() {
		out.Computed++
		progress(out.Looking)
	}
	switch {
	case l.answered:
	case m.Spec.Teacher.Report != "" && m.Shard == wire.Gather:
		err = t.report(ctx, l)
	case m.Spec.Teacher.Report != "":
		err = l.timeShard(ctx, m.Shard, out)
	case m.Shard == wire.Gather:
		out.Notes, err = l.gather(ctx)
	default:
		err = l.extractor.Shard(ctx, m.Shard)
	}
	return err
}

// LookAway implements agent.Looker.
func (t *Trainer) LookAway() {
	t.computing.RLock()
	defer t.computing.RUnlock()
	t.closeExtraction()
}

func (t *Trainer) closeExtraction() {
	if t.packing != nil {
		t.packing.Close()
	}
	t.extraction, t.packing = nil, nil
}

func (t *Trainer) openExtraction(ctx context.Context, m wire.LookAt) (*extraction, error) {
	if t.extraction != nil && t.extraction.run == m.Run && t.extraction.storage == m.Storage && t.extraction.job.Spec.Digest() == m.Spec.Digest() {
		return t.extraction, nil
	}
	t.closeExtraction()
	bucket, _, err := t.openStorage(ctx, m.Storage, m.Spec)
	if err != nil {
		return nil, err
	}
	l := &extraction{run: m.Run, storage: m.Storage}
	if l.job, err = setup.OpenWarm(ctx, m.Spec, bucket, &t.teachers); err != nil {
		return nil, err
	}
	if err := checkData(ctx, l.job); err != nil {
		return nil, err
	}
	if l.extractor, err = teach.NewExtractor(ctx, l.job, t.Threads, t.FeatureCache); err != nil {
		return nil, err
	}
	if m.Spec.Trains() && m.Spec.FitsHead() {
		stored, err := teach.LoadAnswers(ctx, l.job)
		l.answered = stored != nil
		if err != nil {
			return nil, err
		}
	}
	t.extraction = l
	return l, nil
}

// gather writes what the run wants of the extraction, and returns notes for the user.
func (l *extraction) gather(ctx context.Context) (notes []string, err error) {
	var a *teach.Answers
	if l.job.Spec.FitsHead() {
		if a, err = l.extractor.Answers(ctx); err != nil {
			return nil, fmt.Errorf("teacher.head: %w", err)
		}
		notes = a.Notes
	}
	if !l.job.Spec.Trains() { // else training reports the job's notes
		notes, err = append(notes, l.job.Notes...), l.extractor.WriteResults(ctx, a)
	}
	return notes[:min(len(notes), wire.MaxNotes)], err
}

// answers are those that the extraction has stored; nil: the job's teacher has no head. If they are damaged, each worker gathers them again.
func (t *Trainer) answers(ctx context.Context, j *setup.Job) (*model.Head, []float32, error) {
	if !j.Spec.FitsHead() {
		return nil, nil, nil
	}
	a, err := teach.LoadAnswers(ctx, j)
	if a == nil && err == nil {
		var l *teach.Extractor
		if l, err = teach.NewExtractor(ctx, j, t.Threads, t.FeatureCache); err == nil {
			a, err = l.Answers(ctx)
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("teacher.head: %w", err)
	}
	all, err := t.withHeldOut(ctx, j, a)
	return a.Head, all, err
}

// withHeldOut returns the answers for the training images, followed by the labels of those that a refit adds. The head answers for those of
// a site that have none.
func (t *Trainer) withHeldOut(ctx context.Context, j *setup.Job, a *teach.Answers) ([]float32, error) {
	if j.Scenes != nil { // whose held-out images need none
		return a.Probabilities, nil
	}
	if kind, targeted := j.Task.(task.Targeted); targeted && j.Refit.Data != nil {
		targets, err := j.Refit.Data.Targets(ctx)
		if err != nil {
			return nil, err
		}
		held, err := task.Answers(kind, a.Head.Classes, targets, a.Probabilities, nil)
		return append(a.Probabilities, held...), err
	}
	const smoothing = 0.02 // about that of the head's answers for labelled images
	held := fewshot.Smoothed(j.Refit.Labels, len(a.Head.Classes), smoothing)
	if slices.Contains(j.Refit.Labels, -1) {
		x, err := teach.NewExtractor(ctx, j, t.Threads, t.FeatureCache)
		if err == nil {
			err = x.AnswerHeldOut(ctx, a.Head, held)
		}
		if err != nil {
			return nil, fmt.Errorf("teacher.head: %w", err)
		}
	}
	return append(a.Probabilities, held...), nil
}

// addTargets gives a feed the teacher's stored features, if the student learns them. They stay in memory only if they take little of it.
func (t *Trainer) addTargets(ctx context.Context, r *run, head *model.Head, c *feed.Config) (width int, err error) {
	const most, share = 256 << 20, 8 // bytes, and the part of the worker's memory
	j := r.job
	if !j.Spec.LearnsStored() && j.Stored == nil {
		return 0, nil
	}
	x, err := teach.NewExtractor(ctx, j, t.Threads, t.FeatureCache)
	if err != nil {
		return 0, err
	}
	if j.Stored != nil && j.Spec.Views.Interval > 0 {
		if r.later, err = x.ViewWriter(); err != nil {
			return 0, err
		}
	}
	width, mapped := j.TeacherFeatures(), j.Spec.Patches() > 0
	bytes, memory := 4*int64(j.Data.Count())*int64(width), cmp.Or(t.Memory, system.UsableMemory())
	if j.Stored == nil && !mapped && bytes <= most && (memory == 0 || bytes <= memory/share) {
		c.Features, err = x.Targets(ctx)
		return width, err
	}
	disk, err := diskcache.FromEnvironment(os.Getenv, t.Logger)
	if err == nil && j.Stored != nil {
		c.ReadStored, err = x.ViewReader(ctx, head, disk)
	} else if err == nil && !mapped {
		c.ReadFeatures, err = x.TargetReader(ctx, disk)
	}
	if err == nil && mapped {
		width = j.Spec.Patches()
		c.Patches, err = x.PatchSource(ctx, disk)
	}
	return width, err
}
