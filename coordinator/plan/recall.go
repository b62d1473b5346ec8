package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// This file lets --min-recall steer a job. Only held-out images can set the threshold, so the job holds out more of them, and never learns them.

// chooseRecalls returns those of the flag, or else those of the student that the job goes on from, as far as it has their classes.
func (v *surveyor) chooseRecalls(ctx context.Context) (confidence.Recalls, error) {
	t, err := tasks.Find(v.task)
	if err != nil {
		return nil, err
	}
	takes := task.TakesRecalls(t) && !v.faces && !v.replaces
	if len(v.MinRecall) > 0 && !takes {
		return nil, usage.Errorf("--min-recall applies only to a student that learns classes, tags or boxes; leave it out")
	}
	if v.MinRecall != nil || !takes && !v.replaces {
		return v.MinRecall, nil
	}
	old, kept := v.oldRecalls(ctx), confidence.Recalls{}
	if v.replaces && len(old) > 0 {
		return nil, usage.Errorf("the model has --min-recall %s, which a shrunk student cannot keep; pass --min-recall %s, and set it again with pupil calibrate",
			plain.Line(old.String()), confidence.NoRecalls)
	}
	if v.update != nil {
		old = v.update.parent.Heirs.Recalls(old)
	}
	for _, name := range old.Names() {
		if v.update != nil && !slices.Contains(v.update.changes.Dropped, name) || slices.Contains(v.labelled.Classes, name) {
			kept[name] = old[name]
		} else if v.update != nil {
			v.warn("the recall of %.80q ends with that class", name)
		}
	}
	if len(kept) > 0 {
		v.notice("keeping the student's --min-recall " + plain.Line(kept.String()))
	}
	return kept, nil
}

// oldRecalls returns the default of the model that the job goes on from. Planning reports one that cannot be opened.
func (v *surveyor) oldRecalls(ctx context.Context) confidence.Recalls {
	var addresses []string
	if v.update != nil {
		addresses = []string{v.Update.From, v.update.parent.Student} // The first may have a better model, or be only a job's folder.
	} else if v.replaces {
		addresses = []string{v.Teacher}
	} else if v.start != nil && len(v.models.history(v.start).Images) > 0 { // Published weights have no recalls.
		addresses = []string{v.Start}
	}
	for _, address := range addresses {
		if m, err := inference.Open(ctx, address); err == nil {
			if c, _ := m.Present(ctx); c != nil {
				return c.Recalls()
			}
		}
	}
	return nil
}

// examplesIn counts what an image has of a class, a tag or a kind of object.
func examplesIn(name string, classes []string, label int, text string) int {
	if label >= 0 && classes[label] == name || slices.Contains(target.Shown(text), name) {
		return max(1, target.Amounts(text)[name])
	}
	return 0
}

// shareForRecalls returns the share of some labelled images that has enough examples for each recall. It is at most a third, since the student needs the rest.
func shareForRecalls(s *dataset.Source, recalls confidence.Recalls) (share float64) {
	const most = 1.0 / 3
	for name, recall := range recalls {
		independent, groups := 0, map[string]bool{}
		for _, image := range s.Images {
			if examplesIn(name, s.Classes, image.Label, image.Target) > 0 && !groups[image.Group] {
				independent, groups[image.Group] = independent+1, image.Group != ""
			}
		}
		share = max(share, float64(confidence.Needed(recall))/float64(max(1, independent)))
	}
	return min(share, most)
}

// checkRecalls refuses a recall that the run could not set at its end.
func checkRecalls(ctx context.Context, d draft) error {
	recalls, held := d.survey.recalls, cmp.Or(d.split.validation, d.split.test)
	if err := recalls.Among(d.split.classes); err != nil {
		return fmt.Errorf("--min-recall: %w", err)
	}
	if len(recalls) == 0 || held.images > 0 && (held.data == nil || held.data.Count() < held.images) { // A sample does not show their number.
		return nil
	}
	examples := map[string]int{}
	if held.images > 0 {
		labels, err := held.data.Labels(ctx)
		if err != nil {
			return err
		}
		targets, err := held.data.Targets(ctx)
		if err != nil {
			return err
		}
		targets = append(targets, make([]string, len(labels)-len(targets))...)
		for i, label := range labels {
			for name := range recalls {
				examples[name] += examplesIn(name, held.data.Manifest().Classes, label, targets[i])
			}
		}
	}
	for _, name := range recalls.Names() {
		if least := confidence.Least(recalls[name], d.traits().Detected); examples[name] < least || held.images < model.LeastImages {
			return fmt.Errorf("--min-recall: a recall of %s takes at least %d held-out examples of %.80q among %d or more images, and %d to measure it, but the job has %d among %d; "+
				"label more, raise --hold-out, or ask for a lower recall or %s",
				confidence.Percent(recalls[name]), least, name, model.LeastImages, confidence.Needed(recalls[name]), examples[name], held.images, confidence.NoRecalls)
		}
	}
	return nil
}
