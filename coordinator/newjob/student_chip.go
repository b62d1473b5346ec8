package newjob

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/recipe"
	"pupil/internal/app/shrinker"
)

// cutFolder is in the job's folder, and has the initial weights of a student that was cut to a budget.
const cutFolder = "cut"

func (c Config) budgeted() bool { return c.Flash > 0 || c.RAM > 0 }

// suitChip returns the student as --integer, --flash and --ram want it. A budget needs the views, because a detector's memory depends on their shape.
func (p planner) suitChip(ctx context.Context, d draft) (_ student, err error) {
	s := d.student
	s.integer, s.budgeted = p.Integer || p.budgeted(), p.budgeted()
	if !s.budgeted {
		return s, nil
	}
	if s.start, err = p.cutToBudget(ctx, d); err != nil {
		return s, fmt.Errorf("cut %s for the chip: %w", d.student.start.Architecture, err)
	}
	return s, nil
}

// cutToBudget saves the cut student in the workspace, and describes it.
func (p planner) cutToBudget(ctx context.Context, d draft) (*recipe.Model, error) {
	w, whole := d.requirements(), d.student.start
	chip := shrinker.Chip{Name: p.Chip, Flash: p.Flash, RAM: p.RAM, Task: d.survey.task, Logits: d.split.classes, Stride: recipe.BudgetStride}
	if chip.Side, chip.Aspect = w.LargestInput(); !w.Supervised() && w.Teacher != nil { // the student learns the teacher's classes, if there are any
		chip.Logits = make([]string, w.Teacher.Outputs)
	}
	bar := p.Progress("cutting the student", "steps")
	fitted, err := shrinker.Fit(ctx, p.work.place(whole), chip, d.split.train.data, bar.Set)
	if bar.Close(); err != nil {
		return nil, err
	}
	if err := errors.Join(p.work.write(ctx, cutFolder, fitted.Save), p.work.writeHistory(ctx, cutFolder, p.models.history(whole))); err != nil {
		return nil, err
	}
	start, err := p.models.open(ctx, "the cut student", p.work.path(cutFolder), cutFolder)
	if err != nil {
		return nil, err
	}
	start.Tuned, start.Pyramid, start.Licence = true, fitted.Pyramid, whole.Licence
	p.notice(fmt.Sprintf("the student is %s, cut to %.0f%% of its weights; at %d pixels it takes %d kB of flash and %d kB of RAM",
		whole.Architecture, 100*fitted.Share, start.Size, (fitted.Flash+999)/1000, (fitted.RAM+999)/1000))
	if p.RAM > 0 && fitted.ESP32S3RAM > p.RAM {
		p.notice(fmt.Sprintf("an ESP32-S3 would need %d kB of RAM; for that chip, add --chip %s", (fitted.ESP32S3RAM+999)/1000, shrinker.ESP32S3))
	}
	return start, nil
}
