package newjob

import (
	"context"
	"errors"
	"fmt"

	"pupil/coordinator/wire"
	"pupil/internal/app/extract"
	"pupil/internal/base/plural"
	"pupil/internal/data/classname"
	"pupil/internal/models/stock"
)

// This file holds the choice between the two default teachers.

const (
	slower  = 3    // how many times as long SigLIP takes as DINOv2
	worthIt = 0.02 // the accuracy that SigLIP must gain
)

// challenge tries SigLIP on the images of DINOv2's trial if it could see all others in time, and takes it if it is clearly better. If most images are
// unlabelled and there is time, the head takes the features of the loser too. It returns the winner's trial.
func (s *selector) challenge(ctx context.Context, d draft, first *wire.Look) (_ teaching, _ *wire.Look, err error) {
	t := d.teacher
	t.trials = []Trial{{stock.DINOv2.Name, first.Accuracy, first.Tried, true}}
	found := fmt.Sprintf("cross-validated on %s, %s reaches %s", plural.Count(first.Tried, "image"), stock.DINOv2.Name, figure(first))
	keep := func(why string, args ...any) (teaching, *wire.Look, error) {
		s.explain(found + "; using it as the teacher, since " + fmt.Sprintf(why, args...))
		return t, first, ctx.Err()
	}
	needed := d.split.unlabelled + min(d.split.labelled(), enoughLabelled)
	if first.Accuracy > 1-worthIt {
		return keep("no other could do much better")
	} else if minutes := s.rivalMinutes(ctx, first, needed); minutes > s.left().minutes {
		return keep("%s would need about %s for these images (raise --minutes to try it)", stock.SigLIP.Name, plural.Count(int(minutes)+1, "minute"))
	}
	rival := t
	if rival.model, err = s.models.fetch(ctx, "a second teacher to try", stock.SigLIP); err != nil {
		return keep("there is no other to try: %v", err)
	}
	rival, second, err := s.tryRival(ctx, d.with(rival), first)
	switch {
	case err != nil:
		return t, nil, err
	case second.Seen < first.Seen || !s.left().covers(rival.pace, needed-second.Seen):
		return keep("%s is too slow for the time budget (raise --minutes to try it)", stock.SigLIP.Name)
	case rival.prompt != "":
		s.explain(fmt.Sprintf("%s gets %.0f%% of the labels right from the names of the classes alone, so it reads them too", stock.SigLIP.Name, 100*second.Named))
	}
	wins, loser, trial := second.Accuracy >= first.Accuracy+worthIt || rival.prompt != "", rival.network, first
	if wins {
		t, loser, trial = rival, t.network, second
	}
	t.trials = []Trial{{stock.DINOv2.Name, first.Accuracy, first.Tried, !wins}, {stock.SigLIP.Name, second.Accuracy, second.Tried, wins}}
	switch {
	case d.split.unlabelled >= d.split.labelled() && s.left().covers(t.pace+loser.pace, needed-second.Seen):
		t.second = loser
		s.explain(fmt.Sprintf("%s, and %s %s; they label the images together", found, stock.SigLIP.Name, figure(second)))
	case wins:
		s.explain(fmt.Sprintf("%s; %s reaches %s, so it is the teacher", found, stock.SigLIP.Name, figure(second)))
	default:
		return keep("%s is slower and not clearly better, at %s", stock.SigLIP.Name, figure(second))
	}
	return t, trial, nil
}

// rivalMinutes estimates from DINOv2's trial how long SigLIP takes for some images. Before a download or an upload, it errs on the long side.
func (s *selector) rivalMinutes(ctx context.Context, first *wire.Look, images int) float64 {
	const (
		loading   = 0.25      // minutes to read the weights and try int8
		usualPace = 0.16 / 60 // minutes that DINOv2 takes for an image on one core; see docs/benchmarks.md
		timed     = 32        // images that it takes to measure a pace
		margin    = 1.3
	)
	each, speed := pace(first), s.site.speed()
	if stock.SigLIP.Cached(ctx) && !speed.uploads {
		_, minutes := s.left().afford(slower*each, images)
		return minutes
	}
	if each == 0 || first.Seen-first.Cached < timed {
		each = max(each, usualPace/float64(speed.cores))
	}
	_, minutes := s.left().afford(margin*slower*each, max(images, 2*first.Seen)) // its trial gets half of the time
	return minutes + loading/speed.speedup
}

// tryRival tries the draft's teacher on the images of the first trial. Where labels are few, the teacher keeps a prompt if the names of the classes mean
// nearly as much to it as the labels do to either teacher. docs/few-labels.md has the measurements.
func (s *selector) tryRival(ctx context.Context, d draft, first *wire.Look) (t teaching, trial *wire.Look, err error) {
	const nearly = 0.2 // of accuracy
	t = d.teacher
	if t.network, err = s.quantize(ctx, d); err != nil {
		return t, nil, err
	}
	minutes, named := s.left().minutes/2, t
	if s.namesMayHelp(d) {
		named.prompt, named.calibrate = stock.Prompt(""), true
	}
	if trial, err = s.try(ctx, d.with(named), first.Seen, minutes); errors.Is(err, extract.ErrWords) {
		trial, err = s.try(ctx, d.with(t), first.Seen, minutes)
	} else if err == nil && trial.Named >= max(first.Accuracy, trial.Accuracy)-nearly {
		t = named
	}
	if err == nil {
		t.pace = pace(trial)
	}
	return t, trial, err
}

// namesMayHelp reports whether the labels are so few that the names of their folders are worth reading.
func (s *selector) namesMayHelp(d draft) bool {
	const few = 20 // labels of a class
	classes := d.split.classes
	return d.traits().ByClass && s.Update == nil && d.split.labelled() <= min(d.split.unlabelled, few*len(classes)) && classname.Readable(classes) &&
		!s.site.speed().outdated
}

// secondForNames returns DINOv2 as a second teacher beside SigLIP, if the minutes are enough for both on cores half as fast as the best.
func (s *selector) secondForNames(ctx context.Context, d draft) (_ network, err error) {
	const margin = 2
	both := margin * (1 + slower) * bestPace(d.views.Side, s.site.speed().cores)
	if s.Teacher != "" || d.split.unlabelled == 0 || !s.share(d).covers(both, d.split.train.images) {
		return network{}, nil
	}
	if d.teacher.model, err = s.models.fetch(ctx, "a second teacher", stock.DINOv2); err != nil {
		s.explain(fmt.Sprintf("using one teacher only: %v", err))
		return network{}, ctx.Err()
	}
	return s.quantize(ctx, d)
}
