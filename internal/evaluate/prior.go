package evaluate

import (
	"context"
	"slices"

	"pupil/internal/data/site"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
	"pupil/internal/teach"
)

// learnedClasses returns the class that each training image was taught as: its label, or else its teacher's answer. It is -1 for an image with neither.
func (e *evaluation) learnedClasses(ctx context.Context) ([]int, error) {
	labels, err := e.job.Data.Labels(ctx)
	if err != nil || !e.job.Spec.FitsHead() || !slices.Contains(labels, -1) {
		return labels, err
	}
	a, err := teach.AnswersOf(ctx, e.job, e.extraction(ctx))
	if err != nil {
		return nil, err
	}
	labels = slices.Clone(labels)
	for image, label := range labels {
		if answer := a.Probabilities[image*len(e.classes):][:len(e.classes)]; label < 0 && slices.Min(answer) < slices.Max(answer) {
			labels[image] = vector.Argmax(answer)
		}
	}
	return labels, nil
}

// priors returns the record of a classifier of the job before any image has measured it, and the classes' shares of the training images from home.
func (e *evaluation) priors(ctx context.Context) (r *confidence.Record, home []float64, err error) {
	names, classes := e.job.Spec.Dataset.SiteNames(), len(e.classes)
	labels, err := e.learnedClasses(ctx)
	if err != nil {
		return nil, nil, err
	}
	sites, err := site.Numbers(ctx, e.job.Data, names)
	if err != nil {
		return nil, nil, err
	}
	bySite := make([][]int, 1+len(names))
	for image, label := range labels {
		if label >= 0 {
			bySite[sites[image]] = append(bySite[sites[image]], label)
		}
	}
	home = frequency.OfLabels(bySite[site.Home], classes)
	learned := frequency.Flattened(home, e.job.Spec.Balance()) // the prior that the classifier has
	for k := range learned {
		learned[k] *= float64(max(1, len(bySite[site.Home])))
	}
	for _, label := range slices.Concat(bySite[1:]...) {
		learned[label]++
	}
	r = &confidence.Record{Evidence: e.job.Spec.AimsAtRecall()}
	r.Priors = []confidence.Prior{{Name: confidence.LabelPrior, Offsets: frequency.Offsets(learned, home)}}
	for i, name := range names {
		if there := bySite[1+i]; len(there) > 0 {
			r.Priors = append(r.Priors, confidence.Prior{Name: name, Offsets: frequency.Offsets(learned, frequency.AtSite(there, classes))})
		}
	}
	return r, home, nil
}

// ownPriors is priors for the student's own classifier. If the job aims at the mean recall, the record has the bias that some held-out images call for.
// Where these have no labels, the teacher's answers stand in.
func (e *evaluation) ownPriors(ctx context.Context, m *model.Model, held model.Features) (*confidence.Record, error) {
	if !slices.Equal(m.Config.Classes, e.classes) || held.Outputs > len(e.classes) || !m.TakesBias() {
		return nil, nil
	}
	r, home, err := e.priors(ctx)
	if err != nil || !r.Evidence {
		return r, err
	}
	if len(held.Labels) == 0 {
		if held, err = e.taughtSpare(ctx, m); err != nil {
			return nil, err
		}
	}
	sample := frequency.Sample{Labels: held.Labels}
	for row := range slices.Chunk(held.Logits, len(e.classes)) {
		sample.Logits = append(sample.Logits, vector.Convert[float64](row))
	}
	r.Bias = sample.Bias(home)
	return r, nil
}

// meanRecall returns the mean over the classes of the share of their images that a classifier gets right.
func (e *evaluation) meanRecall(c *model.Classifier, f model.Features) *float64 {
	right := make([]float64, len(f.Labels))
	for i, guess := range c.Guesses(f) {
		if guess.Class == e.classes[f.Labels[i]] {
			right[i] = 1
		}
	}
	return new(frequency.Mean(right, f.Labels, true))
}
