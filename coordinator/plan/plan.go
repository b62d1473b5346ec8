package plan

import (
	"cmp"
	"context"
	"os"

	"pupil/coordinator/plan/check"
	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/duplicate"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/learn/featurecache"
	"pupil/internal/ops/phases"
	"pupil/internal/task"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/stock"
)

// request is what the user has asked for, with the means to answer. Stages and executors share it.
type request struct {
	Config
	*journal
	work   workspace
	budget *budget
}

// planner has what every stage needs. What the stages find out is not here, but in a draft.
type planner struct {
	request
	executor *executor
	models   *library
}

func newPlanner(c Config, work workspace, here func(request) (machine, speed)) planner {
	p := planner{request: request{c, newJournal(c), work, newBudget(c)}}
	p.executor = newExecutor(p.request, here)
	p.budget.start(p.executor.now)
	p.models = &library{
		request: p.request, opened: map[stock.Model]*recipe.Model{},
		histories: map[string]learned.History{}, origins: map[string]origin.Sources{}, copies: map[string]*duplicate.Set{},
	}
	return p
}

// plan fills the workspace with the job's datasets, models and job file.
//
// The split is asked for three times, because teachers need packed images but also have a say in which ones are held out. It packs the images again only if
// that choice has changed.
func (p planner) plan(ctx context.Context) (_ *Result, err error) {
	p.Stopwatch.Enter(phases.Reading)
	overrides, err := intent.Read(p.Set)
	if err != nil {
		return nil, usage.Mark(err)
	}
	found, err := p.takeSurvey(ctx)
	defer found.close()
	defer p.executor.ahead.stop()
	if err != nil {
		return nil, err
	}
	p.executor.surveyed(len(found.all.Images))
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
		func() { err = usage.Mark(checkRecalls(ctx, d)) },
		func() { d.student, err = p.chooseStudent(ctx, d) },
		func() { d.views, err = p.chooseViews(ctx, d) },
		func() { d.student, err = p.limitDetector(d) },
		func() { d.student, err = p.tryStart(ctx, d) },
		func() { d.student, err = p.suitChip(ctx, d) })
	p.executor.ahead.stop()
	for err == nil {
		run(phases.Trials,
			func() { d.teacher, err = teachers.choose(ctx, d) },
			func() { d.split, err = packer.split(ctx, d) }, // with a teacher, few labels need no hold-out
			func() { d.teacher, err = teachers.teach(ctx, d) })
		if len(d.teacher.refusals) == 0 {
			break
		}
		run(phases.Trials, // the job is planned as if it had never had the images that its teacher must not label
			func() { err = p.withhold(d) },
			func() { d.teacher, teachers = found.given, &selector{planner: p} },
			func() { d.split, err = packer.split(ctx, d) })
	}
	run(phases.Checking,
		func() { d.findings, err = p.review(ctx, d) },
		func() { d.teacher.features = nil },            // which keeps the teacher's weights in memory
		func() { d.split, err = packer.split(ctx, d) }, // series stay together, and images that the teacher has no time for are left out
		func() { d.leaks, err = p.recordLeaks(ctx, d) })
	run(phases.Timing,
		func() { timed, err = p.timeUpdate(ctx, d) },
		func() { spec, err = p.write(d, timed.recipe) },
		func() { d = d.overridden(spec) },
		func() { err = finished{p, d, spec}.check(ctx) })
	if err != nil {
		return nil, err
	}
	return p.result(d, timed, spec), nil
}

// draft is a job as far as it has been planned. Stages get a copy, so they can try a choice without affecting the others.
type draft struct {
	asked  recipe.Requirements // the machines, and what the flags have settled
	budget *budget

	survey   *survey
	split    split
	student  student
	views    views
	teacher  teaching
	findings *check.Result
	leaks    dataset.Review
}

func (p planner) newDraft(s *survey) draft {
	cache, _ := featurecache.FromEnvironment(os.Getenv) // whoever uses the cache reports a wrong size
	w := p.executor.speed().machines
	w.Name, w.Minutes, w.Best, w.Unmapped, w.FeatureCache = p.Name, p.budget.share(1), p.best(), p.Unmapped, cache.Room()
	return draft{asked: w, budget: p.budget, survey: s, teacher: s.given}
}

func (d draft) traits() task.Traits { return d.survey.traits() }

// with returns the draft with another teacher.
func (d draft) with(t teaching) draft {
	d.teacher = t
	return d
}

// withLikelyTeacher anticipates that words for boxes will get a detector, which changes the hold-out. The images are then packed only once.
func (d draft) withLikelyTeacher() draft {
	d.teacher.detects = d.teacher.detects || d.traits().Detected && d.teacher.prompt != "" && d.survey.update == nil
	return d
}

// requirements says what the job must do, by all that is known so far.
func (d draft) requirements() recipe.Requirements {
	w, s, t, own := d.asked, d.split, d.teacher, d.student
	w.Task, w.Faces, w.Replaces, w.Pictures = d.survey.task, d.survey.faces, d.survey.replaces, d.pictures()
	w.Train, w.Validation, w.Test, w.Spare, w.Partial, w.Drawn, w.Sealed = s.train.place, s.validation.place, s.test.place, s.spare.place, s.partial, s.drawn, s.sealed
	w.Sites, w.Adapts, w.Assisted, w.MinRecall = s.siteList(), s.adapts(), d.survey.assisted, d.survey.recalls.String()
	w.Start, w.Small, w.MaxSize, w.Integer, w.Budgeted, w.Knows, w.Gentle = own.start, own.small, own.maxSize, own.integer, own.budgeted, own.knows, own.gentle
	w.Teacher, w.Int8, w.Change, w.Second, w.SecondInt8 = t.model, t.int8, t.change, t.second.model, t.second.int8
	w.Head, w.Expert, w.Weak, w.Distils, w.Detects = t.head, t.expert, t.weak, t.distils, t.detects
	w.Prompt, w.Descriptions, w.Other, w.Calibrate, w.Kept, w.Unmapped = t.prompt, t.descriptions, t.other, t.calibrate, t.known, w.Unmapped || t.unmapped
	w.Labelled, w.Unlabelled, w.Reserved, w.TeacherSeconds, w.OwnHead = t.labelled, t.unlabelled, t.after, t.viewSeconds, t.ownHead
	w.OnlyExamples = d.onlyExamples()
	if u := d.survey.update; u != nil {
		w.Previous = u.previous(t.inherited, s.classes)
		if u.length > 0 && d.survey.newAtSites() > 0 { // however soon the first run was done at home
			w.Previous.Length = max(w.Previous.Length, threshold.SiteEpochs*min(s.train.images, threshold.ManyImages))
		}
	}
	if !d.budget.inclusive && t.inRun {
		w.Reserved += t.before
	}
	return w
}

func (d draft) pictures() recipe.Pictures {
	p, s, t := d.views.Pictures, d.split, d.teacher
	p.Train, p.Validation, p.Held, p.Spare = s.train.images, s.validation.images, s.test.images, s.spare.images
	p.Classes, p.Targets, p.Channels, p.HeldAtSites = s.byClass, s.targets, s.channels, s.heldAtSites()
	objects := cmp.Or(t.objects, d.survey.objects).in(d.survey.task, p.Frame.Aspect)
	p.Frame.Small, p.Frame.Large, p.Frame.TeacherSize, p.Frame.Tiles, p.Frame.Uniform = objects.small, objects.large, t.size, t.tiles, t.uniform
	return p
}

// recipe returns the job for the draft, as yet without its length.
func (d *draft) recipe() (*recipe.Recipe, error) {
	w := d.requirements()
	w.Inclusive, w.Left = d.budget.inclusive, d.left()
	r, err := recipe.Choose(w)
	return r, usage.Mark(err)
}

// left returns the minutes that an inclusive budget has for the run, once the teacher has had its own.
func (d *draft) left() float64 { return d.budget.remaining() - d.teacher.before }
