package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/learn/frequency"
	"pupil/internal/model"
)

// conclude calibrates and scores the classifier that the run leaves, and adds its figures and verdict to the report.
func (e *evaluation) conclude(ctx context.Context, m *model.Model, present *model.Classifier, trained measured, r *Report) error {
	e.network = "the student"
	e.report("its classifier")
	c, err := e.classifier(ctx, m, present, trained.training)
	if err != nil || c == nil {
		return err
	}
	w := &wire.Classifier{Source: wire.HeadClassifier, MeasuredStep: e.measuredStep}
	if c.Own() {
		w.Source = wire.OwnClassifier
	}
	f := verdict.Figures{Spec: e.job.Spec, Taught: e.taught, Missing: e.missing, Known: e.known, Trained: e.job.Data.Count(), Classes: len(e.job.Data.Manifest().Classes)}
	f.NoProbes, f.Unrefitted = !e.plan.Probes, e.job.Refit.Count > 0 && e.measuredStep == 0
	test := trained.test.Pick(e.unknown(trained.test))
	validation, err := e.calibrationFeatures(ctx, m, test)
	if err != nil {
		return err
	}
	if err := e.keepDetector(ctx, m, c, trained.training, validation); err != nil {
		return err
	}
	if err := e.calibrateClasses(ctx, m, c, validation); err != nil {
		return err
	}
	if w.Training, err = e.onTraining(c, trained.training); err != nil {
		return err
	}
	var guesses []model.Guess
	score, mistakes, err := e.score(ctx, c.TopClass(), test.Results(e.classes), func(a model.Answer) error {
		guesses = append(guesses, model.GuessOf(a.Prediction))
		return nil
	})
	if err != nil {
		return err
	}
	recalls := e.recalls(test.Labels, guesses)
	byClass, err := e.byClass(ctx, recalls, score.Effect)
	if err != nil {
		return err
	}
	if c == present || e.fitted { // Any other head is not stored.
		e.noteGuesses(c, guesses, test.Labels, byClass)
	}
	if w.Images, w.ByClass = len(test.Labels), byClass; w.Images > 0 {
		w.Accuracy, w.Margin, w.Guessing = &score.Value, score.Margin, new(mostFrequent(test.Labels))
		w.Groups, w.Worst, w.AUC, f.Effect = score.Groups, verdict.Worst(recalls), e.auc(c, test), score.Effect
		if n := e.plan.Teacher.Test; n > 0 && n < e.test.Count() && (e.untrained != nil || e.teacher != nil) {
			w.PeerImages = n
		}
		w.Untrained, w.Teacher, w.TeacherOwn = e.untrained, e.teacher, e.teacherOwn
		f.Fitted = r.Probe.Student
		f.Confused = confused(test.Labels, guesses, e.classes)
		if c.Own() && r.Accuracy != nil { // The report's accuracy was measured without the bias.
			r.Accuracy = w.Accuracy
		}
		if w.MeanLeads() {
			byClass.Teacher, f.Worth = e.teacherRecall, frequency.Worth(test.Labels)
		}
	}
	if w.Familiar, err = e.scoreFamiliar(ctx, m, c, w.MeanLeads()); err != nil {
		return err
	}
	f.Classifier, f.Mistakes, f.Review = *w, mistakes, e.review
	if err := e.addEstimates(ctx, m, c, &f); err != nil {
		return err
	}
	if e.Run != nil && c.Own() { // With too few images, calibrateClasses has stored nothing.
		if err := offerConfidence(ctx, c.Confidence, m); err != nil {
			return err
		}
	}
	f.Classifier.Range = verdict.Range(f)
	r.Classifier, r.Verdict = new(f.Classifier), verdict.Of(f)
	return nil
}

// classifier returns the classifier that the run leaves. The present one stays if it names all classes of the training images. Otherwise a head is fitted
// to their features, unless they have a single class, for which the classifier is nil.
func (e *evaluation) classifier(ctx context.Context, m *model.Model, present *model.Classifier, training model.Features) (*model.Classifier, error) {
	switch {
	case present != nil && present.Knows(e.classes):
		return present, nil
	case len(slices.Compact(slices.Sorted(slices.Values(training.Labels)))) < 2:
		return nil, nil
	}
	h, err := e.fitHead(m, training)
	if err != nil {
		return nil, fmt.Errorf("fit a classifier: %w", err)
	}
	if e.fitted = present == nil || present.Own(); e.fitted && e.Run != nil {
		if err := h.Save(ctx, m.Folder, model.HeadFile); err != nil {
			return nil, fmt.Errorf("save the classifier: %w", err)
		}
	}
	return m.Classifier(h)
}

// onTraining returns a classifier's accuracy on a sample of the training images, or nil if that is not known.
func (e *evaluation) onTraining(c *model.Classifier, training model.Features) (*float64, error) {
	switch n := len(training.Labels); {
	case n == 0, e.job.Spec.FitsHead() && n < e.job.Data.Count()/2: // So few images say nothing of how well the student knows what it was taught.
		return nil, nil
	case c.Own():
		return e.accuracy(c, training)
	}
	return c.Head.Validated, nil
}

// fitHead fits a probe whose penalty is chosen by cross-validation, or takes the means of the classes where the plan has no probes.
func (e *evaluation) fitHead(m *model.Model, training model.Features) (*model.Head, error) {
	if !e.plan.Probes {
		means, err := model.FitMeans(training)
		if err != nil {
			return nil, err
		}
		return means.Head(m, training, e.classes)
	}
	config := model.DefaultProbeConfig()
	v, err := model.ChoosePenalty(training, config, e.Threads)
	if err != nil {
		return nil, err
	}
	config.C = v.C
	h, _, err := model.FitHead(m, training, e.classes, config, e.Threads)
	if err != nil {
		return nil, err
	}
	h.Validated = &v.Accuracy
	return h, nil
}

// unknown returns the indices of the images that the student was not trained on.
func (e *evaluation) unknown(test model.Features) (indices []int) {
	for i, sum := range test.Sums {
		if !e.seen[sum] {
			indices = append(indices, i)
		}
	}
	return indices
}

// recalls scores the guesses for held-out images class by class.
func (e *evaluation) recalls(labels []int, guesses []model.Guess) []wire.Recall {
	recalls := make([]wire.Recall, len(e.classes))
	for label, class := range e.classes {
		recalls[label].Class = class
	}
	for i, label := range labels {
		recalls[label].Of++
		if guesses[i].Class == e.classes[label] {
			recalls[label].Right++
		}
	}
	return recalls
}

// byClass summarises the recalls, whose images have a design effect.
func (e *evaluation) byClass(ctx context.Context, recalls []wire.Recall, effect float64) (*wire.ByClass, error) {
	training, err := e.job.Data.Labels(ctx)
	if err != nil {
		return nil, err
	}
	counts := make([]int, len(e.classes))
	for _, label := range training {
		if label >= 0 {
			counts[label]++
		}
	}
	b := verdict.ByClass(recalls, counts, effect)
	if b != nil && b.Mean != nil {
		b.Leads = e.job.Spec.AimsAtRecall()
	}
	return b, nil
}

// mostFrequent is the share of the label that most images have.
func mostFrequent(labels []int) float64 {
	counts, most := map[int]int{}, 0
	for _, l := range labels {
		counts[l]++
		most = max(most, counts[l])
	}
	return float64(most) / float64(len(labels))
}

// confused lists the classes that are taken for others, the most frequent pair first.
func confused(labels []int, guesses []model.Guess, classes []string) []wire.Confusion {
	type pair struct {
		label int
		guess string
	}
	pairs, of := map[pair]int{}, map[int]int{}
	for i, l := range labels {
		of[l]++
		if guesses[i].Class != classes[l] {
			pairs[pair{l, guesses[i].Class}]++
		}
	}
	out := make([]wire.Confusion, 0, len(pairs))
	for p, n := range pairs {
		out = append(out, wire.Confusion{Class: classes[p.label], TakenFor: p.guess, Images: n, Of: of[p.label]})
	}
	slices.SortFunc(out, func(a, b wire.Confusion) int {
		return cmp.Or(cmp.Compare(b.Images, a.Images), cmp.Compare(a.Class, b.Class), cmp.Compare(a.TakenFor, b.TakenFor))
	})
	return out
}
