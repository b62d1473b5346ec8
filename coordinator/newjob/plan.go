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
	site   site
	budget *budget
	models *library
}

func newPlanner(c Config, work workspace, here func(request) site) planner {
	if c.Update != nil {
		c.Minutes = cmp.Or(c.Minutes, unlimited)
	}
	c.Lacking = slices.Concat(c.Lacking, released.Flagged(job.Added(), c.OlderCluster, c.OlderLoss))
	p := planner{request: request{c, newJournal(c), work}}
	p.site = withCluster(p.request, here(p.request))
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
	d.overrides = overrides
	p.Stopwatch.Enter(phases.Packing)
	if d.split, err = packer.split(ctx, d.withLikelyTeacher()); err != nil {
		return nil, err
	}
	p.Stopwatch.Enter(phases.Choosing)
	if err := p.checkLearnable(d); err != nil {
		return nil, usage.Mark(err)
	}
	if d.student, err = p.chooseStudent(ctx, d); err != nil {
		return nil, err
	}
	if d.views, err = p.chooseViews(ctx, d); err != nil {
		return nil, err
	}
	if d.student, err = p.limitDetector(d); err != nil {
		return nil, err
	}
	if d.student, err = p.tryStart(ctx, d); err != nil {
		return nil, err
	}
	if d.student, err = p.suitChip(ctx, d); err != nil {
		return nil, err
	}

	p.Stopwatch.Enter(phases.Trials)
	preloaded()
	if d.teacher, err = teachers.choose(ctx, d); err != nil {
		return nil, err
	}
	if d.split, err = packer.split(ctx, d); err != nil { // with a teacher, few labels need no hold-out
		return nil, err
	}
	if d.teacher, err = teachers.teach(ctx, d); err != nil {
		return nil, err
	}

	p.Stopwatch.Enter(phases.Checking)
	if d.findings, err = p.review(ctx, d); err != nil {
		return nil, err
	}
	d.teacher.features = nil                             // which keeps the teacher's weights in memory
	if d.split, err = packer.split(ctx, d); err != nil { // series stay together, and images that the teacher has no time for are left out
		return nil, err
	}
	if d.leaks, err = p.recordLeaks(ctx, d); err != nil {
		return nil, err
	}

	p.Stopwatch.Enter(phases.Timing)
	timed, err := p.time(ctx, d)
	if err == nil {
		err = p.warnLarger(d, timed.recipe)
	}
	if err != nil {
		return nil, err
	}
	spec, err := p.write(d, timed.recipe)
	if err != nil {
		return nil, err
	}
	p.noticeScale(d, spec)
	timed.summary, d.views.Matters = d.overridden(timed.summary, spec), p.checkMatters(d, spec)
	return p.result(d, timed), nil
}
