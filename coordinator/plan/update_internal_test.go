package plan

import (
	"os"
	"slices"
	"testing"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/job"
)

func TestExemplarsStandForTheOldImages(t *testing.T) {
	const kept = 400
	for name, c := range map[string]struct {
		gone    error
		spec    *job.Spec
		replace bool
		want    int
	}{
		"images":          {nil, &job.Spec{Batch: 32, Epochs: 8}, false, kept},
		"exemplars":       {os.ErrNotExist, &job.Spec{Batch: 32, Epochs: 8}, false, 2000},
		"replaced":        {os.ErrNotExist, &job.Spec{Batch: 32, Epochs: 8}, true, kept},
		"an early end":    {os.ErrNotExist, &job.Spec{Batch: 32, Epochs: 100}, false, kept},
		"a job of steps":  {os.ErrNotExist, &job.Spec{Batch: 32, Steps: 500}, false, kept},
		"a student alone": {os.ErrNotExist, nil, false, kept},
	} {
		u := continuation{parent: &lineage.Parent{Gone: c.gone, Spec: c.spec}, changes: Changes{Old: kept}}
		u.parent.Config.Provenance.Step = 500
		if got := u.oldImages(c.replace); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

// The names of folders that a teacher has read besides the labels are no --classes, and an update keeps them only if it can correct them all.
func TestUpdateOfCalibratedNames(t *testing.T) {
	old := job.Head{Prompt: "a {}", Refine: true, Calibrate: true}
	parent := &lineage.Parent{Spec: &job.Spec{Teacher: &job.Teacher{Head: old}}}
	v := &surveyor{planner: newStages(t, Config{Classes: []string{"fox"}}).planner, survey: &survey{update: &continuation{parent: parent}}}
	if err := v.inheritNames(); err == nil {
		t.Error("a class was added by its name alone")
	}
	for _, c := range []struct {
		added  string
		labels int
		reads  bool
	}{{"fox", 5, true}, {"x7", 5, false}, {"fox", 0, false}} {
		if got := keepsCalibration(old, split{classes: []string{"cat", c.added}, byClass: []int{5, c.labels}}); got != c.reads {
			t.Errorf("%+v: the names are read: %t", c, got)
		}
	}
}

func TestClassesThatAreMostlyNew(t *testing.T) {
	before, after := map[string]int{"cat": 10, "dog": 10}, map[string]int{"cat": 20, "dog": 21}
	if got := mostlyNew([]string{"cat", "dog", "fox", "owl"}, []string{"fox"}, before, after); !slices.Equal(got, []string{"dog", "fox"}) {
		t.Errorf("%v", got)
	}
}

// New annotations say nothing of an old class that they do not name, whether or not they add one.
func TestUnnamedClassesAreUnknown(t *testing.T) {
	for task, label := range map[string]string{
		target.Boxes: target.Objects{Boxes: []target.Box{{Class: "wasp", Box: target.Rect{0, 0, 1, 1}}}}.Encode(),
		target.Masks: target.Mask{Width: 2, Height: 1, Classes: []string{"background", "wasp"}, Pixels: []uint8{0, 1}}.Encode(),
	} {
		for assumed, want := range map[string]string{"": target.Unsought(label, []string{"bee"}), "empty": label} {
			v := &surveyor{planner: newStages(t, Config{Assume: assumed, Update: &Update{}}).planner, survey: &survey{task: task, update: &continuation{}}}
			given := &dataset.Source{Task: task, Classes: []string{"wasp"}, Images: []dataset.Image{{Label: -1, Target: label}}}
			if err := v.alignAnnotations([]string{"bee", "wasp"}, nil, dataset.Parts{given}); err != nil || given.Images[0].Target != want {
				t.Errorf("%s with --assume %q: %s, %v; want %s", task, assumed, given.Images[0].Target, err, want)
			}
		}
	}
}
