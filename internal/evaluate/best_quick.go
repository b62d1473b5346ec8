package evaluate

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/frequency"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// This file sets a run's quick student among the models to choose from.

// keepQuick tries a quick student if the job asks for one or for a choice, and stores it in the run. It returns why there is none.
func (c *contest) keepQuick(ctx context.Context) (obstacle string, err error) {
	if v := c.job.Spec.Evaluate; !v.QuickStudent && v.Best == "" {
		return "", nil
	}
	if c.quick, obstacle, err = c.tryQuick(ctx, c.final, c.measured); err != nil || !c.job.Spec.Evaluate.QuickStudent {
		return obstacle, err
	}
	if c.quick != nil && c.quick.Share <= cascade.MostPassed {
		return "", c.final.SaveQuick(ctx, c.Run, c.quick.Quick)
	}
	return obstacle, nil
}

// offerQuick adds the model in which the quick student answers first. A cascade gets that stage too, if it saves as much of the student's time there.
func (c *contest) offerQuick() error {
	first, err := dryrun.CostOfQuick(c.measured)
	if err != nil {
		return err
	}
	student := c.options.Student
	c.options.Quick = &cascade.Cost{Milliseconds: first + c.quick.Share*student.Milliseconds, Megabytes: student.Megabytes}
	o := offerOf(job.BestQuick, *c.options.Quick)
	o.Worst, o.StudentShare = first+student.Milliseconds, c.quick.Share
	c.scoreQuick(&o)
	if both := c.choice.Offer(job.BestCascade); both != nil {
		if share := c.quick.passed(c.options.Threshold()); share <= cascade.MostPassed {
			both.Milliseconds += first - (1-share)*student.Milliseconds
			both.Worst, both.StudentShare, c.staged = both.Worst+first, share, true
		}
	}
	c.choice.Models = slices.Insert(c.choice.Models, 0, o)
	return nil
}

// scoreQuick gives the quick student's offer its figures, and the student's too if no teacher has been compared with it.
func (c *contest) scoreQuick(o *wire.Offer) {
	alone, after := c.quick.answers()
	labels := c.quick.scoring.full.Labels
	o.AsStudent = new(frequency.Mean(matches(after, alone), alone, false))
	if c.choice.Images == 0 {
		c.choice.Images, c.choice.AtSites = len(labels), c.quick.atSites
	}
	if slices.Contains(labels, -1) {
		return
	}
	c.rate(o, after, labels)
	if student := c.choice.Offer(job.BestStudent); student.Accuracy == nil {
		c.rate(student, alone, labels)
	}
}

// standForQuick tells the choice that the run's own folder is now the model with the quick student. That is not so if an earlier choice has left a best model.
func (c *contest) standForQuick(ctx context.Context) error {
	_, err := storage.ReadAll(ctx, c.Run, wire.BestFolder+"/"+nn.ConfigFile, 16<<20)
	if errors.Is(err, storage.ErrNotFound) {
		c.choice.Chosen, c.choice.Reason, c.choice.Folder = job.BestQuick, cascade.QuickReason, c.Place
		return nil
	}
	return err
}
