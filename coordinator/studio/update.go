package studio

import (
	"context"
	"errors"

	"pupil/coordinator/plan"
	"pupil/internal/base/usage"
	"pupil/internal/job"
)

// makeJob makes an update, as pupil update does, if one is wanted and possible. Otherwise it makes a whole job, which starts from the
// same student unless there are new classes.
func (s *Studio) makeJob(ctx context.Context, c plan.Config, w *request) (*plan.Result, error) {
	if !w.Update {
		return plan.Make(ctx, c)
	}
	short := c
	update, byNames := s.updateOf(ctx, w.From)
	short.Update, short.HoldOut = update, 0 // It keeps the old held-out images.
	short.Assume = "intended"               // The user has seen each image under its label.
	located := s.project.located.Load()
	if located && c.Teacher != plan.None { // the old teacher stays, whichever the page shows now
		short.Teacher = ""
	}
	if located && !byNames {
		short.Classes = nil
	}
	if update != nil && (located || byNames == (c.Classes != nil)) {
		made, err := plan.Make(ctx, short)
		if !errors.Is(err, usage.Err) {
			return made, err
		}
		s.config.Logger.Info("make an update", "err", err)
	}
	s.notice("An update is not possible, so the student gets a whole training.")
	if news := s.news(w.From); !located && news != nil && len(news.Classes) > 0 { // which would take images from the old ones
		s.chooseStudent(&c, &request{Known: w.Known, Where: w.Where})
	}
	return plan.Make(ctx, c)
}

// updateOf returns nil if a student's job is lost. It also reports whether that job's teacher read the classes' names.
func (s *Studio) updateOf(ctx context.Context, number int) (u *plan.Update, byNames bool) {
	p := s.project
	var old request
	spec, err := job.Load(p.training(number, jobFolder, plan.File), nil)
	if err != nil || readJSON(p.training(number, requestFile), &old) != nil {
		return nil, false
	}
	heirs, err := s.heirs(ctx, number)
	if err != nil {
		return nil, false
	}
	u = &plan.Update{From: p.training(number, jobFolder), Heirs: heirs}
	u.Replace = true // which drops the images that have joined the test set since
	if old.Made != nil && old.Made.Update != nil {
		u.Views = old.Made.Update.Views
	}
	t := spec.Teacher
	return u, t != nil && t.Head.Prompt != "" && !t.Head.Calibrate // a calibrated job is one from labels
}
