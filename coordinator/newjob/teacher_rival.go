package newjob

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/coordinator/wire"
	"pupil/internal/app/extract"
	"pupil/internal/base/plural"
	"pupil/internal/data/classname"
	"pupil/internal/models/stock"
)

// This file holds the choice between the two default teachers.

const (
	slower  = 3    // how many times as long SigLIP takes as DINOv2
	worthIt = 0.02 // the accuracy that SigLIP must gain, since the steps pay for its time

	// Names added 5 points on waste and 2 on cats. Learning about 340 images instead of 1,200 cost 10.6 points on waste and 1.5 on cats, in single
	// runs of 150 steps with DINOv2.
	namesGain = 0.03 // the accuracy that a head gains from meaningful names
	scarcity  = 2.2  // the accuracy that a student loses against its teacher, times the square root of its images
)

// forecast estimates a student's accuracy from that of its teacher, if the teacher has some pace and has seen some labelled images already. Only the difference
// of two forecasts means anything. The forecast is -Inf if the time does not suffice for the labels and a fair number of unlabelled images.
func forecast(accuracy, pace float64, seen int, s split, left allowance) float64 {
	labelled := min(s.labelled(), enoughLabelled)
	more, _ := left.afford(pace, labelled+s.unlabelled-seen)
	if seen+more < labelled+min(s.unlabelled, leastUnlabelled) {
		return math.Inf(-1)
	}
	return accuracy - scarcity/math.Sqrt(float64(seen+more))
}

// challenge tries SigLIP on the images of DINOv2's trial, and takes the teacher whose student should be better. SigLIP is slower, so it may have to win
// with only a part of the unlabelled images. If there is time for both teachers, the head takes the loser's features too. It returns the winner's trial.
func (s *selector) challenge(ctx context.Context, d draft, first *wire.Look) (_ teaching, _ *wire.Look, err error) {
	t, all := d.teacher, d.split.unlabelled+min(d.split.labelled(), enoughLabelled)
	t.trials = []Trial{{stock.DINOv2.Name, first.Accuracy, first.Tried, true}}
	found := fmt.Sprintf("cross-validated on %s, %s reaches %s", plural.Count(first.Tried, "image"), stock.DINOv2.Name, figure(first))
	keep := func(why string, args ...any) (teaching, *wire.Look, error) {
		s.explain(found + "; using it as the teacher, since " + fmt.Sprintf(why, args...))
		return t, first, ctx.Err()
	}
	beats := func(accuracy, pace float64, seen int, left allowance) bool {
		rival := forecast(accuracy, pace, seen, d.split, left)
		return !math.IsInf(rival, -1) && rival >= forecast(first.Accuracy, t.pace, first.Seen, d.split, s.left())+worthIt
	}
	if first.Accuracy > 1-worthIt {
		return keep("no other could do much better")
	}
	if pace, left := s.expectRival(ctx, first); !beats(1, pace, 0, left) || !left.covers(pace, 2*first.Seen) { // its trial gets half of the time
		const poor = 0.9
		if first.Accuracy < poor {
			t.advice = s.adviseMinutes(d, pace, all, "SigLIP, which is often the better teacher, could be tried on all images")
		}
		return keep("%s would see too few of the images (raise --minutes to try it)", stock.SigLIP.Name)
	}
	rival := t
	if rival.model, err = s.models.fetch(ctx, "a second teacher to try", stock.SigLIP); err != nil {
		return keep("there is no other to try: %v", err)
	}
	if rival.network, err = s.quantize(ctx, d.with(rival)); err != nil {
		return t, nil, err
	}
	rival, second, err := s.tryWithNames(ctx, d.with(rival), first.Seen, s.left().minutes/2, first.Accuracy)
	if err != nil {
		return t, nil, err
	} else if second.Seen < first.Seen {
		return keep("%s is too slow for the time budget (raise --minutes to try it)", stock.SigLIP.Name)
	}
	accuracy := second.Accuracy
	if rival.prompt != "" {
		accuracy = max(accuracy, second.Named) + namesGain
	}
	both := d.split.unlabelled >= d.split.labelled() && s.left().covers(t.pace+rival.pace, all-second.Seen)
	wins := beats(accuracy, rival.pace, second.Seen, s.left()) || both && rival.prompt != "" // only the first teacher can read the names
	loser, trial := rival.network, first
	if wins {
		t, loser, trial = rival, t.network, second
	}
	t.trials = []Trial{{stock.DINOv2.Name, first.Accuracy, first.Tried, !wins}, {stock.SigLIP.Name, second.Accuracy, second.Tried, wins}}
	switch {
	case both:
		t.second = loser
		s.explain(fmt.Sprintf("%s, and %s %s; they label the images together", found, stock.SigLIP.Name, figure(second)))
	case wins:
		s.explain(fmt.Sprintf("%s; %s reaches %s, so it is the teacher", found, stock.SigLIP.Name, figure(second)))
	case accuracy >= first.Accuracy+2*worthIt:
		t.advice = s.adviseMinutes(d, rival.pace, all, "SigLIP, which did better on your labels, could be the teacher")
		return keep("%s, at %s, would see too few of the images", stock.SigLIP.Name, figure(second))
	default:
		return keep("%s is slower and not clearly better, at %s", stock.SigLIP.Name, figure(second))
	}
	return t, trial, nil
}

// expectRival estimates SigLIP's pace from DINOv2's trial, and the time that will be left once SigLIP is loaded. Before a download or an upload, it
// errs on the slow side.
func (s *selector) expectRival(ctx context.Context, first *wire.Look) (each float64, left allowance) {
	const (
		loading   = 0.25      // minutes to read the weights and try int8
		usualPace = 0.16 / 60 // minutes that DINOv2 takes for an image on one core; see docs/benchmarks.md
		timed     = 32        // images that it takes to measure a pace
	)
	each, left = pace(first), s.left()
	if speed := s.site.speed(); !stock.SigLIP.Cached(ctx) || speed.uploads {
		if left.minutes -= loading / speed.speedup; each == 0 || first.Seen-first.Cached < timed {
			each = max(each, usualPace/float64(speed.cores))
		}
	}
	return slower * each, left
}

// tryWithNames is try, and returns the teaching with its pace. Where labels are few, a teacher that can read also tries the names of the classes. It keeps
// them if they alone come near the accuracy that the labels give it or another teacher.
func (s *selector) tryWithNames(ctx context.Context, d draft, images int, minutes, other float64) (teaching, *wire.Look, error) {
	const near = 0.2 // of accuracy
	t, named := d.teacher, d.teacher
	if s.namesMayHelp(d) {
		named.prompt, named.calibrate = stock.Prompt(""), true
	}
	trial, err := s.try(ctx, d.with(named), images, minutes)
	if named.calibrate && errors.Is(err, extract.ErrWords) {
		trial, err = s.try(ctx, d, images, minutes)
	} else if err == nil && trial.Tried > 0 && trial.Named >= max(other, trial.Accuracy)-near {
		t = named
	}
	if err == nil {
		t.pace = pace(trial)
	}
	return t, trial, err
}

// namesMayHelp reports whether the draft's teacher can read, and the labels are so few that the names of their folders are worth reading.
func (s *selector) namesMayHelp(d draft) bool {
	const few = 20 // labels of a class
	classes, reads := d.split.classes, slices.Contains([]string{"siglip", "clip"}, d.teacher.model.Architecture)
	return reads && s.Classes == nil && s.Update == nil && !s.site.speed().outdated &&
		d.traits().ByClass && d.split.labelled() <= min(d.split.unlabelled, few*len(classes)) && classname.Readable(classes)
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
