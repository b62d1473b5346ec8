// Package audit verifies which sample was used in which step of a run. The samples of a step are a function of the job and the data (dataset.Order), so
// the run's ledger of committed steps is all that it needs:
//
//	report, err := audit.Run(ctx, spec, ledger)
//	err = report.Compare(spec, records)    // with what workers have really fed, where they kept a record
//
// Every sample must be used exactly once in each whole epoch, except those dropped with an incomplete last batch, and at most once in an unfinished
// epoch. The committed steps must have no gaps.
package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/cluster"
	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/storage/buckets"
)

// Ledger is what the coordinators know of a run's steps.
type Ledger struct {
	Run       string
	Committed int            // steps
	Shortened int            // the run's length, if the job's cooldown has changed it
	Spans     []cluster.Span // who has committed which; none: it was not kept
}

// Use is a sample in an epoch.
type Use struct {
	Epoch  int `json:"epoch"`
	Sample int `json:"sample"`
}

// LeftOut are the samples that an epoch does not use: they are fewer than a batch.
type LeftOut struct {
	Epoch   int   `json:"epoch"`
	Samples []int `json:"samples"`
}

// Report is the result of an audit.
type Report struct {
	Run           string         `json:"run"`
	Job           string         `json:"job"`
	Dataset       string         `json:"dataset"` // URL
	Samples       int            `json:"samples"` // of the dataset
	Batch         int            `json:"batch"`
	Lanes         int            `json:"lanes"`
	StepsPerEpoch int            `json:"steps_per_epoch"`
	Committed     int            `json:"committed_steps"`
	Total         int            `json:"total_steps"`
	Epochs        int            `json:"epochs"`       // whole ones of the dataset that were audited
	RefitEpochs   int            `json:"refit_epochs"` // whole ones of the refit, which are shorter
	HeldOut       int            `json:"held_out"`     // samples that each of those uses, besides some of the dataset's
	Uses          int            `json:"uses"`         // of samples, in all committed steps
	ExactlyOnce   bool           `json:"exactly_once"` // all is well
	Gapless       bool           `json:"gapless"`      // each committed step follows on the one before
	Gaps          []string       `json:"gaps"`
	Missing       []Use          `json:"missing"`  // not used in a whole epoch, and not left out
	Repeated      []Use          `json:"repeated"` // used more than once in an epoch
	LeftOut       []LeftOut      `json:"left_out"`
	Truncated     bool           `json:"truncated"` // missing or repeated have more than maxListed
	Spans         []cluster.Span `json:"spans"`
	Fed           *Fed           `json:"fed"` // nil: no record was compared

	jump jump
}

// jump is the steps of the job's plan, from <= step < to, that a shortened run leaves out on its way to the refit.
type jump struct{ from, to int }

// planned returns the step of the plan whose samples a step of the run uses.
func (j jump) planned(step int) int {
	if step < j.from {
		return step
	}
	return step + j.to - j.from
}

// made is the inverse of planned. It reports false for a step that was left out.
func (j jump) made(planned int) (step int, ok bool) {
	if planned < j.from {
		return planned, true
	}
	return planned - (j.to - j.from), planned >= j.to
}

// maxListed bounds the lists of a report.
const maxListed = 1000

// Run audits a run of a job.
func Run(ctx context.Context, spec *job.Spec, l Ledger) (*Report, error) {
	o, plan, err := order(ctx, spec)
	if err != nil {
		return nil, err
	}
	total, err := spec.TotalSteps(o.Count)
	if err != nil {
		return nil, err
	}
	r := &Report{
		Run: l.Run, Job: spec.Name, Dataset: spec.Dataset.Train, Samples: o.Count, Batch: o.Batch, Lanes: o.Lanes,
		StepsPerEpoch: o.StepsPerEpoch(), Committed: l.Committed, Total: cmp.Or(l.Shortened, total), Spans: l.Spans, HeldOut: o.Refit.Count,
		Gaps: []string{}, Missing: []Use{}, Repeated: []Use{}, LeftOut: []LeftOut{},
	}
	if plan.Count > 0 {
		r.jump = jump{plan.Start(l.Shortened), plan.From}
	}
	if r.Spans == nil {
		r.Spans = []cluster.Span{}
	}
	r.follow(l)
	if err := r.count(ctx, o); err != nil {
		return nil, err
	}
	r.conclude()
	return r, nil
}

// order is the order of the job's samples, as the workers have it, and its refit.
func order(ctx context.Context, spec *job.Spec) (o dataset.Order, plan refit.Plan, err error) {
	d, err := open(ctx, "dataset.train", spec.Dataset.Train)
	if err != nil {
		return o, plan, err
	}
	o = refit.Order(spec, d.Manifest())
	if err := o.Validate(); err != nil {
		return o, plan, err
	}
	steps, err := spec.TotalSteps(o.Count)
	if err != nil {
		return o, plan, err
	}
	plan, err = refit.New(ctx, spec, d, o, steps, func(ctx context.Context) (*dataset.Dataset, error) {
		return open(ctx, "dataset.test", spec.Dataset.Test)
	})
	if err == nil {
		o, err = plan.Complete(ctx, spec, d, o)
	}
	return o, plan, err
}

func open(ctx context.Context, key, url string) (*dataset.Dataset, error) {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	d, err := dataset.Open(ctx, b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	return d, nil
}

// follow looks for gaps in the ledger.
func (r *Report) follow(l Ledger) {
	if l.Committed > r.Total {
		r.Gaps = append(r.Gaps, fmt.Sprintf("%s %s committed, the job has %d", plural.Count(l.Committed, "step"),
			plural.Word(l.Committed, "is", "are"), r.Total))
	}
	at, generation := 0, uint64(0)
	for _, s := range l.Spans {
		if s.From != at || s.To < s.From {
			r.Gaps = append(r.Gaps, fmt.Sprintf("generation %d committed steps %d to %d after step %d", s.Generation, s.From+1, s.To, at))
		}
		if s.Generation < generation {
			r.Gaps = append(r.Gaps, fmt.Sprintf("generation %d comes after generation %d", s.Generation, generation))
		}
		at, generation = s.To, s.Generation
	}
	if len(l.Spans) > 0 && at < l.Committed {
		r.Gaps = append(r.Gaps, fmt.Sprintf("steps %d to %d were never committed", at+1, l.Committed))
	}
}

// count counts the uses of each sample in each epoch, lane by lane and step by step.
func (r *Report) count(ctx context.Context, o dataset.Order) error {
	if r.StepsPerEpoch == 0 {
		return errors.New("the dataset has fewer images than a batch")
	}
	used := make([]int, o.Count+o.Refit.Count)
	for step := 0; step < r.Committed; {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		clear(used)
		epoch, _, length := o.Epoch(r.jump.planned(step))
		steps, refits := min(length, r.Committed-step), o.Refit.Has(r.jump.planned(step))
		if !refits && o.Refit.Has(r.jump.planned(step+steps)) {
			steps = r.jump.from - step
		}
		for lane := range o.Lanes {
			samples := o.Lane(epoch, lane)
			for _, s := range samples[:steps*o.Batch/o.Lanes] {
				used[s]++
				r.Uses++
			}
		}
		r.epoch(o, epoch, used, steps == length, refits)
		step += steps
	}
	return nil
}

// epoch judges the uses of an epoch. One of the refit must use all held-out samples, and any other all training samples.
func (r *Report) epoch(o dataset.Order, epoch int, used []int, whole, refits bool) {
	left := o.LeftOut(epoch)
	slices.Sort(left)
	for s, n := range used {
		_, isLeft := slices.BinarySearch(left, s)
		switch {
		case n > 1 || n > 0 && isLeft:
			r.list(&r.Repeated, Use{epoch, s})
		case n == 0 && whole && !isLeft && refits == (s >= o.Count):
			r.list(&r.Missing, Use{epoch, s})
		}
	}
	if !whole {
		return
	}
	if refits {
		r.RefitEpochs++
		return
	}
	r.Epochs++
	if len(left) > 0 {
		r.LeftOut = append(r.LeftOut, LeftOut{epoch, left})
	}
}

func (r *Report) list(to *[]Use, u Use) {
	if len(*to) == maxListed {
		r.Truncated = true
		return
	}
	*to = append(*to, u)
}

func (r *Report) conclude() {
	r.Gapless = len(r.Gaps) == 0
	r.ExactlyOnce = r.Gapless && len(r.Missing) == 0 && len(r.Repeated) == 0 && (r.Fed == nil || r.Fed.Agrees)
}
