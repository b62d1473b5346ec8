package newjob

import (
	"cmp"
	"context"
	"slices"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/released"
	"pupil/internal/base/usage"
	"pupil/internal/learn/learned"
	"pupil/internal/models/stock"
	"pupil/internal/ops/phases"
)

// request is what the user has asked for, with the means to answer. Stages and sites share it.
type request struct {
	Config
	*journal
	work workspace
}

// planner has what every stage needs. What the stages find out is not here, but in a draft.
type planner struct {
	request
	site   *site
	budget *budget
	models *library
}

func newPlanner(c Config, work workspace, here func(request) (machine, speed)) planner {
	if c.Update != nil {
		c.Minutes = cmp.Or(c.Minutes, unlimited)
	}
	c.Lacking = slices.Concat(c.Lacking, released.Flagged(job.Added(), c.OlderCluster, c.OlderLoss))
	p := planner{request: request{c, newJournal(c), work}}
	p.site = newSite(p.request, here)
	p.budget = newBudget(c, p.site.now)
	p.models = &library{request: p.request, budget: p.budget, opened: map[stock.Model]*recipe.Model{}, histories: map[string]learned.History{}}
	return p
}

// plan fills the workspace with the job's datasets, models and job file.
//
// The split is asked for three times, because teachers need packed images but also have a say in which ones are held out. It packs the images again only if
// that choice has changed.
func (p planner) plan(ctx context.Context) (_ *Result, err error) {
	p.Stopwatch.Enter(phases.Reading)
	ctx, cancel := context.WithCancel(ctx)
	preloaded := p.preload(ctx)
	defer preloaded()
	defer cancel()
	overrides, err := intent.Read(p.Set)
	if err != nil {
		return nil, usage.Mark(err)
	}
	found, err := p.takeSurvey(ctx)
	defer found.close()
	if err != nil {
		return nil, err
	}
	d, packer, teachers := p.newDraft(found), &splitter{planner: p}, &selector{planner: p}
	d.asked.Overrides = overrides
	var timed timing
	var spec *job.Spec
	run := func(phase string, stages ...func()) { // until one of them fails
		if err == nil {
			p.Stopwatch.Enter(phase)
		}
		for i := 0; i < len(stages) && err == nil; i++ {
			stages[i]()
		}
	}
	run(phases.Packing, func() { d.split, err = packer.split(ctx, d.withLikelyTeacher()) })
	run(phases.Choosing,
		func() { err = usage.Mark(p.checkLearnable(d)) },
		func() { d.student, err = p.chooseStudent(ctx, d) },
		func() { d.views, err = p.chooseViews(ctx, d) },
		func() { d.student, err = p.limitDetector(d) },
		func() { d.student, err = p.tryStart(ctx, d) },
		func() { d.student, err = p.suitChip(ctx, d) })
	run(phases.Trials, preloaded,
		func() { d.teacher, err = teachers.choose(ctx, d) },
		func() { d.split, err = packer.split(ctx, d) }, // with a teacher, few labels need no hold-out
		func() { d.teacher, err = teachers.teach(ctx, d) })
	run(phases.Checking,
		func() { d.findings, err = p.review(ctx, d) },
		func() { d.teacher.features = nil },            // which keeps the teacher's weights in memory
		func() { d.split, err = packer.split(ctx, d) }, // series stay together, and images that the teacher has no time for are left out
		func() { d.leaks, err = p.recordLeaks(ctx, d) })
	run(phases.Timing,
		func() { timed, err = p.time(ctx, d) },
		func() { spec, err = p.write(d, timed.recipe) },
		func() { d = d.overridden(spec) },
		func() { err = finished{p, d, spec}.check(ctx) })
	if err != nil {
		return nil, err
	}
	return p.result(d, timed, spec), nil
}
