package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"slices"

	"pupil/coordinator/plan/recipe"
)

// recordedPlans names, for each task, some plans that the tests of coordinator/plan record and keep current. They show the planner's decisions.
var recordedPlans = map[string][]string{
	"classes": {"classes", "few-labels", "classes-from-words"},
	"tags":    {"tags"},
	"number":  {"number"},
	"masks":   {"masks"},
	"boxes":   {"boxes-from-words"},
}

// fingerprint identifies the recipe of a task in a source tree. It is a hash of the settings in the task's recorded plans and reference jobs, without
// their comments, the keys that follow from the machines' speed and network, and those that have no part in the training.
func fingerprint(tree fs.FS, task string) (string, error) {
	jobs, err := referenceJobs(task)
	if err != nil {
		return "", err
	}
	for _, name := range recordedPlans[task] {
		plan, err := fs.ReadFile(tree, "coordinator/plan/testdata/"+name+".txt")
		if err != nil {
			return "", err
		}
		_, job, found := bytes.Cut(plan, []byte("\nname:")) // the planner's messages come first
		if !found {
			return "", fmt.Errorf("the recorded plan %s has no job", name)
		}
		jobs = append(jobs, append([]byte("name:"), job...))
	}
	return hashSettings(jobs)
}

func hashSettings(jobs [][]byte) (string, error) {
	ignored := []string{"epochs", "steps", "checkpoint.every", "gradient_bits", "student.draft", "student.choose_size", "evaluate.quick_student"}
	hash := sha256.New()
	for _, job := range jobs {
		settings, err := recipe.Settings(job)
		if err != nil {
			return "", err
		}
		var lines []string
		for _, s := range settings {
			if !slices.Contains(ignored, s.Key) {
				lines = append(lines, s.Key+"="+s.Value)
			}
		}
		slices.Sort(lines)
		fmt.Fprintln(hash, lines)
	}
	return fmt.Sprintf("%.4x", hash.Sum(nil)), nil
}

// referenceJobs returns the job files for 1,000 labelled photographs and the default networks: every rung of the ladder, with and without a teacher, on
// one machine and on eight. The recorded plans cannot show these, since their images and networks are tiny.
func referenceJobs(task string) (jobs [][]byte, err error) {
	w := recipe.Requirements{
		Name: "reference", Task: task, Train: "train", Test: "test", Minutes: 120, Threads: 2,
		Pictures: recipe.Pictures{Train: 1000, Targets: 1000, Held: 200, Classes: make([]int, 10), Side: 400, Channels: 3, Whole: true},
		Start:    &recipe.Model{Location: "start", Architecture: "mobilenet_v3_large", Width: 1, Outputs: 1000, Size: 224, Channels: 3, Deep: true, Stock: true},
	}
	teachers := []*recipe.Model{nil, {Location: "teacher", Architecture: "dinov2", Size: 224, Channels: 3, Patch: 14, Features: 384}}
	switch task {
	case "classes":
		teachers = append(teachers, &recipe.Model{Location: "teacher", Architecture: "siglip", Size: 224, Channels: 3, Patch: 16, Features: 768})
		w.Task, w.Pictures.Targets, w.Pictures.Classes = "", 0, slices.Repeat([]int{100}, 10)
	case "boxes":
		w.Start = &recipe.Model{Location: "start", Architecture: "yolox_nano", Width: 1, Channels: 3, Decoder: 32, Deep: true, Stock: true}
		fallthrough
	case "masks":
		w.Pictures.Whole, w.Pictures.Frame = false, recipe.Frame{Aspect: 1.5, Small: 0.1, Large: 0.3, TeacherSize: 448}
	}
	for _, w.Teacher = range teachers {
		w.Head, w.Distils = w.Teacher != nil, w.Teacher != nil
		for _, w.Workers = range []int{1, 8} {
			r, err := recipe.Choose(w)
			if err != nil {
				return nil, err
			}
			for more := true; more; more = r.Faster() {
				r.Fit(0.2, 0)
				job, err := r.Encode()
				if err != nil {
					return nil, err
				}
				jobs = append(jobs, job)
			}
		}
	}
	return jobs, nil
}
