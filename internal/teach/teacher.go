package teach

import (
	"cmp"

	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/model"
)

// Teacher is the teacher of a job that has one, on plain views.
func Teacher(j *setup.Job) (*model.Model, error) {
	if j.TeacherFile != nil {
		return model.OfFile(j.TeacherFile, j.TeacherFile.Width), nil
	}
	m, err := model.NewModel(j.Teacher, j.TeacherState, j.TeacherConfig)
	if err != nil {
		return nil, err
	}
	head := cmp.Or(j.Spec.Teacher, new(job.Teacher)).Head
	return m, m.Teach(model.Teaching{
		Digest: j.TeacherDigest, Source: j.TeacherSource, Pack: j.PackTeacher,
		Rescale: head.Rescale, Native: head.Native, Crowds: head.Crowds, Words: func() (model.Words, error) { return wordsOf(j) },
	})
}
