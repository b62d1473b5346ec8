package setup

import (
	"context"
	"crypto/sha256"
	"fmt"

	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// openSecond opens teacher.second as the teacher of a job that only extracts features, from the same images.
func (j *Job) openSecond(ctx context.Context) error {
	if j.Spec.Teacher == nil || j.Spec.Teacher.Second.Model == "" {
		return nil
	}
	spec, second := *j.Spec, j.Spec.Teacher.Second
	spec.Teacher = &job.Teacher{Model: second.Model, SHA256: second.SHA256, Size: second.Size, Quantized: second.Quantized, Only: true}
	spec.Views.Teacher.Normalize = nil // which is the first teacher's
	j.Second = &Job{Spec: &spec, Task: j.Task, Data: j.Data, run: j.run, kept: j.kept}
	if err := j.Second.openTeacher(ctx, "teacher.second", wire.SecondFolder); err != nil {
		return err
	}
	j.Notes = append(j.Notes, j.Second.Notes...)
	j.Second.prepareImages()
	return nil
}

// TeachersDigest identifies the weights of both teachers. It equals TeacherDigest if there is no second.
func (j *Job) TeachersDigest() string {
	if j.Second == nil {
		return j.TeacherDigest
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(j.TeacherDigest+j.Second.TeacherDigest)))
}
