package evaluate

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/data/images"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/novelty"
	"pupil/internal/teach"
)

// keepDetector fits a detector to the run's training images, with or without labels, and keeps it as calibrateClasses keeps a threshold. It takes the features
// that the evaluation has: of labelled training images, and of held-out ones.
func (e *evaluation) keepDetector(ctx context.Context, m *model.Model, c *model.Classifier, training, test model.Features) error {
	if e.Run == nil || !c.Own() && !e.fitted {
		return nil
	}
	if count := e.job.Data.Count(); len(training.Labels) < min(count, novelty.MostImages) || e.job.Spec.FitsHead() && len(training.Labels) < count {
		var err error
		if training, err = e.familiarFeatures(ctx, m); err != nil {
			return err
		}
	}
	e.familiarTo = map[*model.Model]model.Features{m: training}
	evidence, err := e.evidence(ctx, m, training, test)
	if err != nil {
		return err
	}
	d := novelty.FitWith(training.Values, training.Width, evidence)
	e.detector, e.noveltyNote = d, noveltyWarning(d, len(training.Labels))
	switch {
	case d == nil:
		return nil
	case c.Own():
		return m.SaveDetector(ctx, d)
	default:
		c.Head.Detector = d
		return c.Head.Save(ctx, m.Folder, model.HeadFile)
	}
}

// fewFamiliar is the number of training images up to which a network learns them by heart, and a detector's limit is uncertain.
const fewFamiliar = 200

// evidence gathers what says how new images score. It runs the initial network only where nothing else does.
func (e *evaluation) evidence(ctx context.Context, m *model.Model, training, test model.Features) (novelty.Evidence, error) {
	sites, err := e.featuresBySite(ctx, m)
	if err != nil {
		return novelty.Evidence{}, err
	}
	spare, err := e.spared(ctx, m)
	found, s := novelty.Evidence{HeldOut: test.Values, Sites: sites, Unsorted: spare.Values}, e.job.Spec.Student
	if err != nil || len(test.Labels)+len(spare.Labels) >= novelty.FewestNew || len(training.Labels) > fewFamiliar || s.Init == "" || s.Continues {
		return found, err
	}
	initial, err := e.openUntrained(ctx)
	if err != nil {
		return found, err
	}
	f, err := e.familiarFeatures(ctx, initial)
	found.Initial = f.Values
	return found, err
}

// noveltyWarning warns of a detector that is missing, or was fitted to few images. It returns "" for any other.
func noveltyWarning(d *novelty.Detector, images int) string {
	switch {
	case d == nil && images < novelty.LeastImages:
		return fmt.Sprintf("It cannot tell images of something else (\"none of these\"): that takes %d training images, and it has %d.", novelty.LeastImages, images)
	case d == nil:
		return "It cannot tell images of something else (\"none of these\"), because its training images all have the same features."
	case images <= fewFamiliar:
		return fmt.Sprintf("With %d training images, \"none of these\" may miss many images of something else: try pupil predict on some, "+
			"and lower --max-novelty or add training images if it does.", images)
	}
	return ""
}

// noteNovelty adds that warning to a verdict.
func (e *evaluation) noteNovelty(v *wire.Verdict) {
	if e.noveltyNote != "" {
		v.Findings, v.Brief = append(slices.Clip(v.Findings), e.noveltyNote), append(slices.Clip(v.Brief), e.noveltyNote)
	}
}

func (e *evaluation) familiarFeatures(ctx context.Context, m *model.Model) (f model.Features, err error) {
	set, err := e.familiar(ctx)
	if err == nil {
		f, err = m.Collect(ctx, set, e.stream(ctx, m))
	}
	if err != nil {
		return f, fmt.Errorf("compute the training images' features: %w", err)
	}
	return f, nil
}

// familiar is a sample of the training images, without those that a teacher's head has found to be of no class.
func (e *evaluation) familiar(ctx context.Context) (*images.Set, error) {
	numbers, err := e.job.Data.Spread(ctx, min(e.job.Data.Count(), novelty.MostImages))
	if err != nil {
		return nil, err
	}
	if e.job.Spec.FitsHead() && e.job.Task.Traits().ByClass {
		a, err := teach.LoadAnswers(ctx, e.job)
		if a == nil { // a run that has lost them
			return images.FromNumbers(e.job.Data, numbers), err
		}
		numbers = slices.DeleteFunc(numbers, func(image int) bool {
			answer := a.Probabilities[image*len(e.classes):][:len(e.classes)]
			return slices.Min(answer) == slices.Max(answer)
		})
	}
	return images.FromNumbers(e.job.Data, numbers), nil
}
