package newjob

import (
	"cmp"
	"os"

	"pupil/coordinator/check"
	"pupil/coordinator/internal/intent"
	"pupil/coordinator/recipe"
	"pupil/internal/base/usage"
	"pupil/internal/featurecache"
	"pupil/internal/task"
	"pupil/storage/dataset"
)

// draft is a job as far as it has been planned. Stages get a copy, so they can try a choice without affecting the others.
type draft struct {
	asked     recipe.Requirements // those that no stage changes
	budget    *budget
	machines  machines
	overrides intent.Overrides
	best      recipe.Best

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
	m := p.site.speed().machines
	return draft{budget: p.budget, machines: m, best: p.best(), survey: s, teacher: s.given, asked: recipe.Requirements{
		Name: p.Name, Minutes: p.Minutes, Lacking: p.Lacking, Unmapped: p.Unmapped, FeatureCache: cache.Limit(),
	}}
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
	s, t, m := d.split, d.teacher, d.machines
	w := recipe.Requirements{
		Name: d.asked.Name, Task: d.survey.task, Faces: d.survey.faces, Pictures: d.pictures(), Minutes: d.budget.minutes,

		Train: s.train.place, Validation: s.validation.place, Test: s.test.place, Spare: s.spare.place, Partial: s.partial, Refit: s.refit, Sealed: s.sealed,

		Start: d.student.start, Small: d.student.small, MaxSize: d.student.maxSize, Replaces: d.survey.replaces,
		Integer: d.student.integer, Budgeted: d.student.budgeted, Knows: d.student.knows, Gentle: d.student.gentle,

		Teacher: t.model, Int8: t.int8, Change: t.change, Second: t.second.model, SecondInt8: t.second.int8, Components: t.components,
		Expert: t.expert, Head: t.head, Weak: t.weak, Detects: t.detects, Labelled: t.labelled, Unlabelled: t.unlabelled, Reserved: t.after,
		Distils: t.distils, TeacherSeconds: t.viewSeconds,
		Prompt: t.prompt, Descriptions: t.descriptions, Other: t.other, Calibrate: t.calibrate, Kept: t.known,

		Workers: m.workers, Threads: m.threads, Cores: m.each, Measuring: m.measuring, Memory: m.memory, Network: m.network, Cache: m.cache,
		Lacking: d.asked.Lacking, Unmapped: d.asked.Unmapped || t.unmapped, FeatureCache: d.asked.FeatureCache, Overrides: d.overrides, Best: d.best,
	}
	if u := d.survey.update; u != nil {
		w.Previous = u.previous(t.inherited)
	}
	if !d.budget.inclusive && t.inRun {
		w.Reserved += t.before
	}
	return w
}

func (d draft) pictures() recipe.Pictures {
	p, s, t := d.views.Pictures, d.split, d.teacher
	p.Train, p.Validation, p.Held, p.Spare = s.train.images, s.validation.images, s.test.images, s.spare.images
	p.Classes, p.Targets, p.Channels = s.byClass, s.targets, s.channels
	objects := cmp.Or(t.objects, d.survey.objects).in(d.survey.task, p.Frame.Aspect)
	p.Frame.Small, p.Frame.Large, p.Frame.TeacherSize, p.Frame.Tiles, p.Frame.Uniform = objects.small, objects.large, t.size, t.tiles, t.uniform
	return p
}

// recipe returns the job for the draft, as yet without its length. Each time the recipe is fitted, it asks the draft how much time is left.
func (d *draft) recipe() (*recipe.Recipe, error) {
	w := d.requirements()
	if d.budget.inclusive {
		w.Left = func() float64 { return d.budget.remaining() - d.teacher.before }
	}
	r, err := recipe.Choose(w)
	return r, usage.Mark(err)
}
