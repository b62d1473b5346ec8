//go:build slow

package plan

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"reflect"
	"testing"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/teach/extract"
	"pupil/storage"
)

// TestHeadStart: the workers see images while these are read, just as the trials show them. The plan still knows the teacher's pace, although
// the trial has found its features stored. A head start that fails changes nothing.
func TestHeadStart(t *testing.T) {
	publishStock(t)
	images := album(t, map[string][2]int{"cat": {0, 128}, "dog": {128, 256}})
	type extraction struct {
		model     string
		size      int
		quantized bool
		views     job.Views
	}
	plan := func(ahead bool, fault error) (made *Result, early, trial extraction) {
		s := &script{t: t, cache: map[string]bool{}, skills: map[string]skill{"dinov2": {0.05, 1, 0}}}
		c := Config{Pictures: images, Folder: filepath.Join(t.TempDir(), "job"), Minutes: 5, Inclusive: true}
		s.cluster(&c)
		c.Workers = 1 // whose rounds are small
		onWorkers := c.Extract
		noting := func(first *extraction) func(context.Context, *job.Spec, func(int, int)) (storage.Bucket, error) {
			return func(ctx context.Context, spec *job.Spec, progress func(int, int)) (storage.Bucket, error) {
				if first.model == "" {
					*first = extraction{spec.Teacher.Model, spec.Teacher.Size, spec.Teacher.Quantized, spec.Views}
				}
				return onWorkers(ctx, spec, progress)
			}
		}
		c.Extract = noting(&trial)
		if ahead {
			rounds := make(chan error, 4)
			c.ExtractAhead = func(ctx context.Context, spec *job.Spec, progress func(int, int)) (storage.Bucket, error) {
				if fault != nil {
					close(rounds)
					return nil, fault
				}
				defer func() { rounds <- nil }()
				spec.Teacher.Report = job.ReportSample // the script's trials take only labelled images
				return noting(&early)(ctx, spec, progress)
			}
			c.Progress = func(what, _ string) task.Progress {
				if what == "reading" {
					return awaiting(rounds)
				}
				return noProgress{}
			}
		}
		return must(s.plan(c)), early, trial
	}
	usual, _, _ := plan(false, nil)
	made, early, trial := plan(true, nil)
	if early.model == "" || !reflect.DeepEqual(early, trial) {
		t.Errorf("the head start has %+v\nand the trial %+v", early, trial)
	}
	if made.Train != usual.Train || made.Teacher != "dinov2" || made.Views == 0 || made.Views != usual.Views || math.Abs(made.Epochs/usual.Epochs-1) > 0.03 {
		t.Errorf("with a head start: %+v\nwithout: %+v", made.Summary, usual.Summary)
	}
	if failed, _, _ := plan(true, errors.New("broken")); failed.Summary != usual.Summary {
		t.Errorf("after a failed head start: %+v\nwithout: %+v", failed.Summary, usual.Summary)
	}
}

func TestHeadStartShortensTheRun(t *testing.T) {
	guess := extract.Options{Teacher: job.Teacher{Model: "teacher", Size: 224}, Views: job.Views{Whole: true}}
	h, other := &headStart{options: &guess, seen: 750}, guess
	other.Views.Whole = false
	if right, wrong := h.unseen(guess, 400, 1000), h.unseen(other, 400, 1000); right != 100 || wrong != 400 {
		t.Errorf("%d images are left after a right guess and %d after a wrong one, want 100 and 400", right, wrong)
	}
}

// awaiting holds up the reading after the images of each round, until that has ended.
type awaiting <-chan error

func (a awaiting) Set(done, _ int) {
	if done > 1 && done%(2*wire.ShardSize(0)) == 1 {
		<-a
	}
}

func (a awaiting) Close() { <-a }
