package newjob

import (
	"context"
	"fmt"
	"math"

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
	if most := d.machines.limit(r.Summary()); most > 0 && speed.deferred && speed.outdated {
		d.teacher.before *= float64(d.machines.workers) / float64(most)
		r.Fit(step.seconds, step.teacher)
	}
	t := timing{recipe: r, summary: r.Summary(), maxWorkers: d.machines.limit(r.Summary())}
	before, head := d.teacher.before, d.requirements().HeadMinutes()
	fixed := ending + head // minutes that more machines do not shorten
	if look := d.teacher.look; p.Inclusive {
		fixed += p.budget.spent()
	} else if look != nil && !speed.deferred && d.machines.others { // which compute all features again
		before = max(before, pace(look)*float64(look.Images)) * float64(speed.cores) / float64(t.summary.Machines*t.summary.Cores)
	}
	t.summary.Minutes += before + head
	t.sooner = r.Sooner(fixed, before)
	p.reportTiming(t)
	return t, nil
}

// limit is the number of workers that a job's run should take. It is 0 if the run may take one for each lane, as it does by default.
func (m machines) limit(s recipe.Summary) int {
	if s.Machines < min(m.workers, s.Lanes) {
		return s.Machines
	}
	return 0
}

// reportTiming says where the job does not suit its minutes or its machines.
func (p planner) reportTiming(t timing) {
	if t.recipe.Saturated() {
		p.notice(fmt.Sprintf("the job ends early: %g epochs teach all that these images can, so more minutes or machines would gain nothing", t.summary.Epochs))
	}
	for _, text := range t.recipe.Warnings() {
		p.warn("%s", text)
	}
	if late := t.summary.Minutes - p.budget.remaining(); p.Inclusive && late > p.Minutes/10 {
		p.warn("--minutes %.3g is too short for these images; expect to wait at least %.0f seconds longer", p.Minutes, math.Ceil(60*late))
	}
}

// fit shares the job among the machines and gives it its length. If so few epochs fit into the time that a faster network would learn more, it takes that
// network. Once the probes have used up their time, a faster network's speed is computed instead of measured.
func (p planner) fit(ctx context.Context, trial probe) (step stepTime, err error) {
	const nearly = 0.8 // of the epochs that a network should have; falling short by so little is not worth another probe
	r, began := trial.recipe, p.budget.spent()
	hurried := func() bool {
		return p.Inclusive && step.teacher == 0 && p.budget.spent()-began > 2*probeShare*p.Minutes
	}
	fit := func(factor float64) (enough bool) { return r.Fit(factor*step.seconds, step.teacher) }
	var measured recipe.Summary // the network that step is for
	for first := true; ; first = false {
		if r.Needs, err = trial.needs(ctx); err != nil {
			return step, fmt.Errorf("estimate the job's memory use: %w", err)
		}
		if next := r.Summary(); !first && hurried() && shrinks(measured, next) {
			step.seconds *= timeRatio(measured, next)
		} else if step, err = p.measure(ctx, trial, hurried); err != nil {
			return step, fmt.Errorf("measure the training speed: %w", err)
		}
		if first {
			p.site.calibrate(ctx, trial, step)
		}
		enough := !first && fit(nearly)
		enough = fit(1) || enough
		if measured = r.Summary(); ctx.Err() != nil || enough || !r.Faster() {
			return step, ctx.Err()
		}
		hopeless := func(next recipe.Summary) bool {
			return shrinks(measured, next) && !fit(nearly*timeRatio(measured, next))
		}
		for hopeless(r.Summary()) && r.Faster() {
		}
	}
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

// shrinks reports whether a network is another one with fewer pixels.
func shrinks(from, to recipe.Summary) bool {
	return to.Architecture == from.Architecture && to.Size < from.Size
}

// timeRatio estimates how long a step of one network takes, relative to a step of the same network with more pixels.
func timeRatio(from, to recipe.Summary) float64 {
	const fixed = 3000 // pixels of an image that take as long as the work that does not grow with the pixels
	return float64(fixed+to.Size*to.Size) / float64(fixed+from.Size*from.Size)
}
