package setup

import (
	"context"
	"fmt"

	"pupil/augment"
	"pupil/internal/data/viewset"
	"pupil/internal/task/patches"
)

// TeacherView is the pipeline of views.teacher, at the teacher's size and with its normalisation.
func (j *Job) TeacherView() (*augment.Pipeline, error) {
	p, err := view(j.Spec.Views.Teacher, j.Spec.Views.Whole, j.TeacherConfig)
	if err != nil {
		return nil, fmt.Errorf("views.teacher: %w", err)
	}
	return p, nil
}

// checkPatches refuses a teacher whose maps cannot be stored.
func (j *Job) checkPatches() error {
	if j.Spec.Patches() == 0 {
		return nil
	}
	rows, columns, channels := j.Teacher.FeatureMap()
	if rows == 0 || rows != columns {
		return fmt.Errorf("%s has no square map of features; use features: pooled", j.Spec.Teacher.Model)
	}
	views := j.Data.Count() + j.Refit.Count
	if j.Spec.Views.Stored {
		views *= j.Spec.Views.Repeat
	}
	if bytes := (patches.Grid{Side: rows, Channels: channels}).StoredBytes(views); bytes > patches.MostBytes {
		return fmt.Errorf("the maps of %d views would take %.0f GB, and the limit is %g GB; lower views.repeat, or use features: pooled", views, bytes/1e9, patches.MostBytes/1e9)
	}
	return nil
}

// buildStored defines the views of a job with views.stored.
func (j *Job) buildStored(ctx context.Context) error {
	v := j.Spec.Views
	if !v.Stored || j.Teacher == nil {
		return nil
	}
	if images := j.Data.Count() + j.Refit.Count; images*v.Repeat > viewset.Most {
		return fmt.Errorf("views.repeat: %d views of each of %d images are more than the %d that a job may store; lower it, or remove views.stored", v.Repeat, images, viewset.Most)
	}
	teacher, err := j.TeacherView()
	if err != nil {
		return err
	}
	views, err := augment.NewViews(teacher, j.Views.Student(), augment.Policy(v.Policy))
	if err != nil {
		return fmt.Errorf("views: %w", err)
	}
	training, err := viewset.Checksums(ctx, j.Data)
	var heldOut []uint64
	if err == nil && j.Refit.Data != nil {
		heldOut, err = viewset.Checksums(ctx, j.Refit.Data)
	}
	if err != nil {
		return err
	}
	j.Stored = viewset.New(views, training, heldOut, v.Repeat, v.Mix).Every(v.Interval)
	if j.Second != nil {
		j.Second.Stored, j.Second.Refit = j.Stored, j.Refit
	}
	return nil
}
