package project

import (
	"context"
	"fmt"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/internal/base/disk"
	"pupil/internal/job/wire"
	"pupil/storage/checkpoint"
	"pupil/storage/dir"
)

// Repair clears the project for a new plan if its job had to do without a default model that can now be downloaded. A run that has saved half of its steps
// is worth finishing, and stays.
func (p *Project) Repair(ctx context.Context, notice func(string)) error {
	if len(p.Made.Missing) == 0 || p.has(runFile) || p.has(wire.StudentFolder) {
		return nil
	}
	run, err := dir.New(p.config.Folder)
	if err != nil {
		return err
	}
	saved, _, _ := checkpoint.Latest(ctx, run) // the run reports what is wrong with its checkpoints
	if saved != nil && 2*float64(saved.Step*p.Made.Batch) >= p.Made.Epochs*float64(p.Made.Train) {
		return nil
	}
	model := plan.Obtain(ctx, p.Made, notice)
	if model == "" {
		return ctx.Err()
	}
	notice(fmt.Sprintf("%s was planned without %s, which is now available, so training starts again with it", p.config.Folder, model))
	if err := local.Discard(ctx, p.config.Folder); err != nil {
		return err
	}
	if err := disk.Remove(p.path(recordFile)); err != nil {
		return err
	}
	p.record = record{}
	return p.read()
}
