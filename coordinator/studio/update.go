package studio

import (
	"context"
	"errors"

	"pupil/coordinator/job"
	"pupil/coordinator/newjob"
)

// makeJob makes an update, as coordinator update does, if one is wanted and possible. Otherwise it makes a whole job, which starts from the same student.
func (s *Studio) makeJob(ctx context.Context, c newjob.Config, w *request) (*newjob.Result, error) {
	if !w.Update {
		return newjob.Make(ctx, c)
	}
	short := c
	if short.Minutes, short.Update = 0, s.project.updateOf(w.From, c.Classes != nil); short.Update != nil {
		made, err := newjob.Make(ctx, short)
		if !errors.Is(err, newjob.ErrUsage) {
			return made, err
		}
		s.config.Logger.Info("make an update", "err", err)
	}
	s.notice("A short update is not possible, so the student trains further for the usual time.")
	return newjob.Make(ctx, c)
}

// updateOf returns nil if a student's job is lost, or if its teacher read the classes' names and the new one does not, or the other way round.
func (p *Project) updateOf(number int, byNames bool) *newjob.Update {
	var old request
	spec, err := job.LoadWith(p.training(number, jobFolder, newjob.File), nil)
	if err != nil || readJSON(p.training(number, requestFile), &old) != nil {
		return nil
	}
	if t := spec.Teacher; byNames != (t != nil && t.Head.Prompt != "" && !t.Head.Calibrate) { // a calibrated job is one from labels
		return nil
	}
	u := &newjob.Update{From: p.training(number, jobFolder), Replace: true} // which drops the images that have joined the test set since
	if old.Made != nil && old.Made.Update != nil {
		u.Views = old.Made.Update.Views
	}
	return u
}
