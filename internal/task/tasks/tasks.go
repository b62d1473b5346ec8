// Package tasks lists the tasks that this build knows.
package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/classes"
	"pupil/internal/task/masks"
	"pupil/internal/task/number"
	"pupil/internal/task/tags"
)

// Default is the task of a job, dataset or student that names none. Its name is never stored, so that older builds can read these files.
var Default task.Task = classes.Task{}

// All is the list of tasks.
var All = []task.Task{Default, tags.Task{}, number.Task{}, masks.Task{}, boxes.Task{}}

// Names returns the names of all tasks.
func Names() []string {
	names := make([]string, len(All))
	for i, t := range All {
		names[i] = t.Name()
	}
	return names
}

// Find returns the task with a name, or Default for "".
func Find(name string) (task.Task, error) {
	i := slices.Index(Names(), cmp.Or(name, Default.Name()))
	if i < 0 {
		return nil, fmt.Errorf("task %.40q is unknown to this build, which knows %s; use a newer build", name, strings.Join(Names(), ", "))
	}
	return All[i], nil
}

// Traits returns those of the task with a stored name. A task that this build does not know has the zero ones.
func Traits(name string) task.Traits {
	t, err := Find(name)
	if err != nil {
		return task.Traits{}
	}
	return t.Traits()
}

// Stored returns the name under which files record a task: "" for Default.
func Stored(t task.Task) string {
	if t == Default {
		return ""
	}
	return t.Name()
}

// CheckDataset returns an error unless a dataset is labelled for the task that a job names.
func CheckDataset(name string, m dataset.Manifest) error {
	t, err := Find(m.Task)
	if err != nil {
		return err
	}
	if want := cmp.Or(name, Default.Name()); t.Name() != want {
		return fmt.Errorf("it is labelled for the task %s, but the job's task is %s; set task to %[1]s, or use another dataset", t.Name(), want)
	}
	return nil
}

// Read finds the images at a place, with their labels for the task that the user has named. Without one it reads classes, unless the labels are plainly for
// another task.
func Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	t, err := Find(place.Task())
	if err != nil {
		return nil, err
	}
	parts, err := t.Read(ctx, place)
	if other, ok := errors.AsType[*target.OtherError](err); ok && place.Task() == "" {
		if t, unknown := Find(other.Task); unknown == nil {
			return t.Read(ctx, place)
		}
	}
	return parts, err
}
