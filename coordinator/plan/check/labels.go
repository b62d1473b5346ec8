package check

import (
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/learn/review"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// uninformative returns a sentence for each split whose labels can neither teach nor measure anything, whatever the images show.
func (c *Collection) uninformative() (problems []string) {
	split := slices.ContainsFunc(c.Pictures, func(p review.Picture) bool { return p.Test })
	for _, test := range []bool{false, true} {
		var labelled []review.Picture
		for _, p := range c.Pictures {
			if p.Test == test && p.Labelled() {
				labelled = append(labelled, p)
			}
		}
		which := plural.Count(len(labelled), "label")
		if split {
			which += map[bool]string{false: " for training", true: " for testing"}[test]
		}
		if fault := c.sameness(labelled); fault != "" {
			problems = append(problems, fmt.Sprintf("all %s %s", which, fault))
		}
	}
	return problems
}

// unread returns a sentence if no image has a label, although there are files that could hold some.
func (c *Collection) unread(opened parts) []string {
	files := 0
	for _, p := range opened {
		for _, ending := range []string{".txt", ".xml", ".json", ".csv"} {
			files += p.Others[ending]
		}
	}
	if slices.ContainsFunc(c.Pictures, review.Picture.Labelled) || 2*files < len(c.Pictures) {
		return nil
	}
	return []string{fmt.Sprintf("no label was read from the %s among the images; check that they are not empty, or give --task", plural.Count(files, "text file"))}
}

// sameness says what all of some images' labels have in common that makes them useless; "": nothing.
func (c *Collection) sameness(images []review.Picture) string {
	if len(images) < 2 {
		return ""
	}
	t, first := tasks.Traits(c.name), images[0].Label
	if t.ByClass {
		if slices.ContainsFunc(images, func(p review.Picture) bool { return p.Label != first }) {
			return ""
		}
		return fmt.Sprintf("are %q, but a classifier needs two classes or more", c.class(first))
	}
	targets := make([]string, len(images))
	for i, p := range images {
		targets[i] = p.Target
	}
	if t.Uninformative == nil {
		return task.AllSame(targets)
	}
	return t.Uninformative(targets)
}

// Unchecked says what was not looked for, and why; "": everything was.
func (r *Result) Unchecked() string {
	labelled := r.Pictures > r.Unlabelled
	switch {
	case r.Model == "" && labelled:
		return "labels and outliers were not checked, which takes a model"
	case r.Model == "":
		return "outliers were not looked for, which takes a model"
	case !labelled:
		return "no labels were found, so none was checked"
	case !r.searched(review.Label):
		return "the labels were not checked, because they are too few or too alike"
	}
	return ""
}
