package plan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/job"
	"pupil/internal/net/arch"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// This file lets an update train afresh. A student knows its old images by heart, so they hardly resist when new images pull a class's border towards
// theirs. A class that is mostly new therefore takes a part of its neighbours, and more steps do not undo that.

// labelsByClass counts the images that show each class or tag.
func labelsByClass(sources ...*dataset.Source) map[string]int {
	counts := map[string]int{}
	for _, s := range sources {
		for _, image := range s.Images {
			if image.Label >= 0 {
				counts[s.Classes[image.Label]]++
			}
			for _, class := range target.Shown(image.Target) {
				counts[class]++
			}
		}
	}
	return counts
}

// mostlyNew returns the classes that were added, or that have more than twice the labels that they had.
func mostlyNew(classes, added []string, before, after map[string]int) []string {
	return slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return !slices.Contains(added, class) && after[class] <= 2*before[class] })
}

// keepOrigin puts the weights that the first run started from beside the old student, for this update or a later one, and decides whether this one
// starts from them. A decoder and a cut network have none, since they owe too much to their training.
func (v *surveyor) keepOrigin(ctx context.Context) error {
	u, p := v.update, v.update.parent
	if p.Spec == nil || p.Config.Decoder > 0 || p.Config.Architecture == arch.ONNX || p.Extractor() {
		return nil
	}
	wanted := len(u.grown) > 0 && (p.Gone == nil || v.Update.Replace)
	resume := v.budget.pause()
	origin, err := originOf(ctx, p.Spec)
	if resume(); err != nil {
		if wanted && ctx.Err() == nil {
			v.warn("the update cannot train afresh, so old classes may lose images to %s: the weights that the first run started from are lost (%v)", some(u.grown), err)
		}
		return ctx.Err()
	}
	file := origin.File()
	digest, err := safetensors.Digest(file)
	if err != nil {
		return err
	}
	if wanted {
		u.origin = &recipe.Origin{SHA256: digest, Random: len(origin.Tensors) == 0, Stock: origin.Stock}
	}
	return v.work.write(ctx, startFolder, func(ctx context.Context, b storage.Bucket) error {
		return safetensors.Put(ctx, b, weights.OriginFile, file)
	})
}

// originOf returns the weights that a job started from or, if it is an update, those of the first run.
func originOf(ctx context.Context, old *job.Spec) (*weights.Origin, error) {
	s := old.Student
	if s.Init == "" {
		return &weights.Origin{}, nil
	}
	o := weights.Options{SHA256: s.InitSHA256, Bare: true}
	if s.Continues {
		student, err := lookup.Locate(ctx, s.Init, o)
		if err != nil {
			return nil, err
		}
		return weights.ReadOrigin(ctx, student.Folder)
	}
	m, err := lookup.Open(ctx, s.Init, o)
	if err != nil {
		return nil, err
	} else if m.Config.BGR {
		return nil, errors.New("they take blue first")
	}
	tuned := stock.Has(s.Init) || old.Optimizer.Name == job.OptimizerMuon && s.FreezeNorms
	return &weights.Origin{Tensors: m.Tensors, Epsilon: m.Epsilon, Stock: tuned}, nil
}

// timeUpdate is time for any job. An update that has under a third of the first run's steps continues after all, since it would otherwise lose more than
// a fresh start gains.
func (p planner) timeUpdate(ctx context.Context, d draft) (timing, error) {
	u := d.survey.update
	if u == nil || u.origin == nil {
		return p.time(ctx, d)
	}
	timed, err := p.time(ctx, d)
	if err != nil {
		return timed, err
	}
	if u.changes.Afresh = 3*timed.summary.Epochs*float64(d.split.train.images) >= float64(u.changes.Views); u.changes.Afresh {
		p.notice(fmt.Sprintf("most labels of %s are new, so the student is trained afresh", some(u.grown)))
		return timed, nil
	}
	p.warn("the update is too short to train afresh, so old classes may lose images to %s; give it as long as the first run", some(u.grown))
	u.origin = nil
	return p.time(ctx, d)
}
