package newjob

import (
	"fmt"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/models/stock"
	"pupil/internal/novelty"
	"pupil/storage/location"
)

// checkClasses refuses more classes than a job can take, before any image is read. sorts says that a teacher has to sort unlabelled images.
func checkClasses(images, classes int, sorts bool) error {
	if classes > job.MaxInitClasses {
		return usage.Mark(fmt.Errorf("the images have %d classes, but init supports at most %d; merge or remove some, or write the job yourself (docs/job.md)",
			classes, job.MaxInitClasses))
	}
	if err := job.CheckHeadSize(images, classes); err != nil && sorts {
		return usage.Mark(fmt.Errorf("%w; omit the unlabelled images, or some classes", err))
	}
	return nil
}

// checkSingleClass tells the owner of a single class, such as good parts, what can be done with it. It is an error unless a teacher gives the student
// something else to learn.
func (m *maker) checkSingleClass(w *recipe.Requirements) error {
	if !m.traits().ByClass || len(m.result.Classes) != 1 || m.Update != nil {
		return nil
	}
	advice := fmt.Sprintf("To flag images that are unlike these, no training is needed: run `worker fit-head %s %s --out MODEL/` on %d images or more, "+
		"then `worker predict MODEL NEW_IMAGES` (docs/unknown.md). For a classifier, put each class in a folder named after it, or name the classes with --classes",
		stock.DINOv2.Address(), system.Quote(location.Redact(m.Pictures)), novelty.LeastImages)
	if w.Teacher == nil {
		return usage.Mark(fmt.Errorf("the images have one class, %.80q, so there is nothing to learn from the labels. %s", m.result.Classes[0], advice))
	}
	m.warn("the images have one class, %.80q, so the student cannot classify them, and learns only the teacher's outputs. %s", m.result.Classes[0], advice)
	return nil
}

// readNames passes on the descriptions of the classes, and finds the one that means "none of these". Labelled images or a description make it an
// ordinary class.
func (m *maker) readNames(w *recipe.Requirements) {
	w.Descriptions = classname.Descriptions(m.Descriptions).String()
	for label, class := range m.result.Classes {
		switch {
		case !m.traits().ByClass || !classname.MeansOther(class) || w.Pictures.Classes[label] > 0 || m.Descriptions[class] != nil:
		case w.Other != "":
			m.warn("%q already gets the images that no name fits, so %q is read as an ordinary name; remove it, or describe it", w.Other, class)
		default:
			w.Other = class
			m.explain(fmt.Sprintf("the class %q gets the images that no name fits", class))
		}
	}
}

// affordHead drops the default teacher where all images have labels, and so many classes that its head would take much of the time.
func (m *maker) affordHead(w *recipe.Requirements) error {
	const share = 0.25 // of the minutes
	if !w.Head || len(m.inputs.unlabelled) > 0 {
		return nil
	}
	tooLarge := job.CheckHeadSize(w.Pictures.Train, len(w.Pictures.Classes))
	switch minutes := w.HeadMinutes(); {
	case m.Teacher != "" && tooLarge != nil:
		return usage.Mark(fmt.Errorf("--teacher: %w; use --teacher none", tooLarge))
	case tooLarge != nil:
		m.Notice(fmt.Sprintf("training on the labels only: %v", tooLarge))
	case m.Teacher == "" && minutes > share*m.Minutes:
		m.Notice(fmt.Sprintf("training on the labels only: with %d classes, a teacher needs --minutes %.0f or more", len(w.Pictures.Classes), minutes/share+0.5))
	default:
		return nil
	}
	w.Teacher, w.Head = nil, false
	return nil
}
