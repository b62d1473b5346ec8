package newjob

import (
	"context"
	"fmt"
	"math"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/recipe"
)

// stepTime is how long a training step takes.
type stepTime struct {
	seconds float64
	teacher float64 // the teacher's share of the seconds
}

// timing is a job that has been fitted to its minutes and machines.
type timing struct {
	recipe     *recipe.Recipe
	summary    recipe.Summary // whose minutes include what the run does before its first step
	maxWorkers int
	sooner     float64 // as in Result
	forecasts  []recipe.Forecast
}

// time measures the job's steps, and gives it as many as its minutes allow.
func (p planner) time(ctx context.Context, d draft) (timing, error) {
	const ending = 0.15 // minutes to start the run, and to evaluate the student
	r, err := d.recipe()
	if err != nil {
		return timing{}, err
	}
	step, err := p.fit(ctx, probe{p.request, r, d})
	if err != nil {
		return timing{}, err
	}
	speed := p.site.speed()
	if most := workerLimit(d.asked.Workers, r.Summary()); most > 0 && speed.deferred && speed.outdated {
		d.teacher.before *= float64(d.asked.Workers) / float64(most)
		r.Fit(step.seconds, step.teacher)
	}
	t := timing{recipe: r, summary: r.Summary(), maxWorkers: workerLimit(d.asked.Workers, r.Summary())}
	before, head := d.teacher.before, d.requirements().HeadMinutes()
	fixed := ending + head // minutes that more machines do not shorten
	if look := d.teacher.look; p.Inclusive {
		fixed += p.budget.spent()
	} else if look != nil && !speed.deferred && speed.others { // which compute all features again
		before = max(before, pace(look)*float64(look.Images)) * float64(speed.cores) / float64(t.summary.Machines*t.summary.Cores)
	}
	t.summary.Minutes += before + head
	t.sooner = r.Sooner(fixed, before)
	own := p.budget.extracted
	t.forecasts = r.Forecasts(ending+head+p.budget.spent()-own, own/speed.power+d.teacher.before+d.teacher.after)
	p.reportTiming(t, d.asked.Overrides)
	return t, nil
}

// workerLimit is the number of some workers that a job's run should take. It is 0 if the run may take one for each lane, as it does by default.
func workerLimit(workers int, s recipe.Summary) int {
	if s.Machines < min(workers, s.Lanes) {
		return s.Machines
	}
	return 0
}

// reportTiming says where the job does not suit its minutes or its machines.
func (p planner) reportTiming(t timing, overrides intent.Overrides) {
	if t.recipe.Saturated() {
		p.notice(fmt.Sprintf("the job ends early: it is limited to %g epochs, since longer runs tend to learn the images by heart; --set epochs=N lifts that limit", t.summary.Epochs))
	}
	for _, text := range t.recipe.Warnings() {
		p.warn("%s", text)
	}
	if late := t.summary.Minutes - p.budget.remaining(); p.Inclusive && !overrides.SetLength() && late > p.Minutes/10 {
		p.warn("--minutes %.3g is too short for these images; expect to wait at least %.0f seconds longer", p.Minutes, math.Ceil(60*late))
	}
}

// fit shares the job among the machines, and gives it the best rung of its ladder and its length. Once the probes have used up their time, a lower rung's
// speed is estimated instead of measured.
func (p planner) fit(ctx context.Context, trial probe) (step stepTime, err error) {
	r, began := trial.recipe, p.budget.spent()
	hurried := func() bool {
		return p.Inclusive && step.teacher == 0 && p.budget.spent()-began > 2*probeShare*p.Minutes
	}
	for first, retime := true, true; retime && ctx.Err() == nil; first = false {
		if r.Needs, err = trial.needs(ctx); err != nil {
			return step, fmt.Errorf("estimate the job's memory use: %w", err)
		}
		if step.seconds == 0 || !hurried() {
			if step, err = p.measure(ctx, trial, hurried); err != nil {
				return step, fmt.Errorf("measure the training speed: %w", err)
			}
		}
		if first {
			p.site.calibrate(ctx, trial, step)
		}
		step.seconds, retime = r.Descend(step.seconds, step.teacher)
	}
	return step, ctx.Err()
}

// measure times the recipe's network and fits the job to it. If that changes the lanes, it times the new ones too, unless it is hurried.
func (p planner) measure(ctx context.Context, trial probe, hurried func() bool) (step stepTime, err error) {
	r := trial.recipe
	if guess := p.site.guessStep(r.Summary()); guess > 0 {
		r.Fit(guess, 0)
	}
	for round := 0; round == 0 || round == 1 && !hurried(); round++ {
		overrides, fresh := r.Probe()
		if round > 0 && !fresh {
			break
		}
		if step, err = p.site.timeSteps(ctx, trial, overrides); err != nil {
			return step, err
		}
		r.Fit(step.seconds, step.teacher)
	}
	return step, nil
}
