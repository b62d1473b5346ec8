package evaluate

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/teach"
)

// headFeatures computes the head's input for the held-out images.
func (e *evaluation) headFeatures(ctx context.Context, held *dataset.Dataset) (f model.Features, err error) {
	if f, err = e.firstFeatures(ctx, held); err != nil || e.job.Second == nil {
		return f, err
	}
	teacher, err := teach.CachedTeacher(e.job.Second, e.Cache)
	if err != nil {
		return f, err
	}
	second, err := e.features(ctx, teacher, held, e.plan.Teacher.Test)
	if err != nil {
		return f, err
	}
	f.Width, f.Values = teach.HeadWidth(e.job), teach.SideBySide(f.Values, e.withRows(second).Values, len(f.Labels))
	return f, nil
}

// firstFeatures computes the first teacher's features of the held-out images, once.
func (e *evaluation) firstFeatures(ctx context.Context, held *dataset.Dataset) (model.Features, error) {
	if f, known := e.heldFeatures[held]; known {
		return f, nil
	}
	teacher, err := e.openTeacher()
	if err != nil {
		return model.Features{}, err
	}
	f, err := e.features(ctx, teacher, held, e.plan.Teacher.Test)
	if err == nil {
		e.heldFeatures[held] = f
	}
	return f, err
}

// teacherWithoutHead measures the teacher's own classifier, if that has the classes.
func (e *evaluation) teacherWithoutHead(ctx context.Context) error {
	teacher, err := e.openTeacher()
	if err != nil || teacher.File() != nil {
		return err
	}
	own, err := teacher.Classifier(nil)
	if err != nil || !own.Knows(e.classes) {
		return nil
	}
	test, err := e.firstFeatures(ctx, e.test)
	if test = test.Pick(e.unknown(test)); err != nil || test.Outputs == 0 {
		return err
	}
	if e.job.Spec.AimsAtRecall() {
		e.teacherOwn = e.meanRecall(own, test)
		return nil
	}
	e.teacherOwn, err = e.accuracy(own, test)
	return err
}

// withRows keeps the images that the job's teacher has features for, so that another network's can be set beside these.
func (e *evaluation) withRows(f model.Features) model.Features {
	file := e.job.TeacherFile
	if file == nil {
		return f
	}
	return f.Pick(subset.Where(len(f.Sums), func(i int) bool { return file.Has(dataset.Key(f.Sums[i])) }))
}

// teacherWithHead measures the answers that the student has learned from.
func (e *evaluation) teacherWithHead(ctx context.Context) error {
	head, test, err := e.teacherHead(ctx, e.test)
	if err != nil || len(test.Labels) == 0 {
		return err
	}
	e.taught, e.teacherRecall = true, e.meanRecall(head, test)
	if e.teacher, err = e.accuracy(head, test); err != nil || e.job.Spec.Teacher.Head.Own {
		return err
	}
	return e.teacherWithoutHead(ctx)
}

// teacherHead returns the head that the job has fitted to its teacher, and the head's inputs for a held-out dataset. Images that compareImages has found
// among the training images are left out.
func (e *evaluation) teacherHead(ctx context.Context, d *dataset.Dataset) (*model.Classifier, model.Features, error) {
	a, err := teach.AnswersOf(ctx, e.job, e.extraction(ctx))
	if err != nil {
		return nil, model.Features{}, err
	}
	f, err := e.headFeatures(ctx, d)
	if err != nil {
		return nil, model.Features{}, err
	}
	head := a.Head.For(nil)
	head.Classes = e.classes
	return head, f.Pick(e.unknown(f)), nil
}
