package setup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/learn/featurefile"
	"pupil/internal/zoo/weights"
	"pupil/storage/location"
)

// openFile opens a teacher that is a file of features.
func (j *Job) openFile(ctx context.Context) error {
	s := j.Spec
	if !s.Looks() {
		return errors.New("it is a file of features, which cannot run in the steps; set teacher.once to true")
	}
	f, err := featurefile.Open(ctx, s.Teacher.Model)
	if err != nil {
		return err
	}
	if want := s.Teacher.SHA256; want != "" && want != f.SHA256 {
		return fmt.Errorf("%w: %s has the SHA-256 %s, not %s; use the right file, or remove teacher.sha256 from the job to accept this one",
			weights.ErrOther, f.Name, f.SHA256, want)
	}
	test, err := j.OpenTest(ctx)
	if err != nil {
		return err
	}
	if j.TeacherFile, err = f.Teach(ctx, j.Data, test, [2]string{location.Redact(s.Dataset.Train), location.Redact(s.Dataset.Test)}); err != nil {
		return err
	}
	j.TeacherDigest = f.Digest
	for _, note := range j.TeacherFile.Notes {
		j.Notes = append(j.Notes, "teacher.model: "+note)
	}
	if t := s.Teacher; t.Size > 0 || t.Quantized || t.Int8 {
		j.Notes = append(j.Notes, "teacher.model: is a file of features, so teacher.size and teacher.quantized have no effect")
	}
	return nil
}

// openKept opens the features that the teacher need not compute.
func (j *Job) openKept(ctx context.Context) (err error) {
	t := j.Spec.Teacher
	if t == nil || t.Kept.Features == "" {
		return nil
	}
	if j.TeacherKept, err = featurefile.OpenPinned(ctx, t.Kept.Features, t.Kept.SHA256); err == nil && j.TeacherKept.Width != j.TeacherFeatures() {
		return fmt.Errorf("%s has %d features for each image, but the teacher has %d", j.TeacherKept.Name, j.TeacherKept.Width, j.TeacherFeatures())
	}
	return err
}

// Taught reports whether the job has a teacher: a network or a file.
func (j *Job) Taught() bool { return j.Teacher != nil || j.TeacherFile != nil }

// TeacherFeatures is the number of the teacher's pooled features.
func (j *Job) TeacherFeatures() int {
	if j.TeacherFile != nil {
		return j.TeacherFile.Width
	}
	return j.Teacher.Features()
}

// Untaught marks the training images, followed by those of the refit, for which a file of features has no row. It is nil if there are none.
func (j *Job) Untaught(ctx context.Context) (marks []bool, err error) {
	for _, d := range []*dataset.Dataset{j.Data, j.Refit.Data} {
		if d == nil || j.TeacherFile == nil {
			continue
		}
		sums, err := d.Sums(ctx)
		if err != nil {
			return nil, err
		}
		for _, sum := range sums {
			marks = append(marks, !j.TeacherFile.Has(dataset.Key(sum)))
		}
	}
	if !slices.Contains(marks, true) {
		return nil, nil
	}
	return marks, nil
}
