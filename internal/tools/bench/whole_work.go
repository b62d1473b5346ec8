//go:build linux

package main

import (
	"cmp"
	"fmt"
	"path/filepath"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/internal/job"
)

// workload is what decides how much a training computes, apart from its length.
type workload struct {
	Teacher, Second      string // "": none
	TeacherSize          int
	Quantized            bool
	Labelled, Unlabelled int // images that the teacher sees; 0: all
	Views                int // that it stores of each; 0: only the plain one

	Architecture    string
	Size, TrainSize int
	Freeze          int
}

// workloadIn reads the job of a training's folder.
func workloadIn(folder string) (workload, error) {
	spec, err := job.Load(filepath.Join(folder, project.JobFolder, plan.File), nil)
	if err != nil {
		return workload{}, err
	}
	return workloadOf(spec), nil
}

func workloadOf(spec *job.Spec) workload {
	s := spec.Student
	w := workload{Architecture: s.Architecture, Size: s.Size, TrainSize: cmp.Or(s.TrainSize, s.Size), Freeze: s.Freeze}
	if t := spec.Teacher; t != nil {
		w.Teacher, w.Second, w.TeacherSize, w.Quantized = t.Model, t.Second.Model, t.Size, t.Quantized
		w.Labelled, w.Unlabelled = t.Head.Labelled, t.Head.Unlabelled
	}
	if spec.Views.Stored {
		w.Views = spec.Views.Repeat
	}
	return w
}

// flags are those with which coordinator train does the work for some epochs, all of which it makes.
func (w workload) flags(epochs float64) []string {
	all := []string{"--teacher=" + cmp.Or(w.Teacher, plan.None)}
	set := func(key string, value any) { all = append(all, fmt.Sprintf("--set=%s=%v", key, value)) }
	set("epochs", epochs)
	set("cooldown.patience", 0)
	if set("student.size", w.Size); w.TrainSize != w.Size {
		set("student.train_size", w.TrainSize)
	}
	if w.Teacher == "" {
		return all
	}
	set("teacher.size", w.TeacherSize)
	set("teacher.quantized", w.Quantized)
	set("teacher.head.labelled", w.Labelled)
	set("teacher.head.unlabelled", w.Unlabelled)
	if set("views.stored", w.Views > 0); w.Views > 0 {
		set("views.repeat", w.Views)
	}
	return all
}

// checkSameWork returns an error unless two trainings, each with its folder, have done the same work. Their epochs may differ by what a larger batch rounds off.
func checkSameWork(alone training, aloneFolder string, shared training, sharedFolder string) error {
	want, err := workloadIn(aloneFolder)
	if err != nil {
		return err
	}
	got, err := workloadIn(sharedFolder)
	if err != nil {
		return err
	}
	step := 1 / float64(shared.Init.Train/shared.Init.Batch)
	if off := shared.epochs() - alone.epochs(); got != want || max(off, -off) > step {
		return fmt.Errorf("the cluster has made %.2f epochs with %+v, and one machine %.2f with %+v; use --set to make them the same",
			shared.epochs(), got, alone.epochs(), want)
	}
	return nil
}
