package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/subset"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/public"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// This file gives the models that a run leaves their cards.

// figures are what an evaluation notes for the cards, beyond its Report.
type figures struct {
	parts  map[string]task.Part // of the student's score
	effect float64              // of the held-out images' groups

	classified card.Measurement            // of the student's classifier for classes, if that is in its folder
	offered    map[string]card.Measurement // of the other models that the run can deliver
}

// noteGuesses keeps the figures of the student's classifier for classes. byClass may be nil.
func (e *evaluation) noteGuesses(c *model.Classifier, guesses []model.Guess, labels []int, byClass *wire.ByClass) {
	m := card.OfGuesses(subset.Pick(e.classes, labels), guesses, c.Classes, e.figures.effect)
	if byClass != nil && byClass.Mean != nil {
		m.Scores = append(m.Scores, card.Score{Name: "mean recall", Value: *byClass.Mean, Share: true, Range: card.Range{byClass.Low, byClass.High}})
	}
	e.figures.classified = m
}

// noteAnswers keeps the figures of a model that the run can deliver. Its answers and the labels are indices of the job's classes.
func (e *evaluation) noteAnswers(name string, answers, labels []int) {
	if !slices.Contains(labels, -1) {
		e.figures.offered[name] = card.OfAnswers(subset.Pick(e.classes, labels), subset.Pick(e.classes, answers), e.classes, e.figures.effect)
	}
}

// writeCards writes that of the student, and that of the best model if this evaluation has delivered one.
func (e *evaluation) writeCards(ctx context.Context, folder storage.Bucket, r *Report) error {
	facts, err := card.Read(ctx, folder)
	if err != nil {
		return err
	}
	student, err := model.Load(ctx, folder)
	if err != nil {
		return fmt.Errorf("load the student: %w", err)
	}
	if err := facts.SetRun(ctx, e.Run, e.job, student.Refitted()); err != nil {
		return err
	}
	facts.Provenance = student.Config.Provenance
	measured, err := e.measurement(student, r)
	if err != nil {
		return err
	}
	if r.Classifier == nil || r.Classifier.Source == wire.OwnClassifier {
		facts.Own = &measured
	} else if h, err := model.LoadHead(ctx, folder, model.HeadFile, student); err == nil && (facts.About(h) == nil || facts.Head.Command == "") {
		facts.SetHead(h, "", measured)
	}
	if r.Choice.Offer(job.BestQuick) != nil { // The run's own folder may answer that way.
		facts.Staged = new(e.offered(r.Choice, job.BestQuick))
	}
	if _, err := card.Write(ctx, folder, facts); err != nil || r.Choice == nil || e.job.Spec.Evaluate.Best == "" {
		return err
	}
	return e.writeBestCard(ctx, facts, r.Choice)
}

// measurement returns the student's figures.
func (e *evaluation) measurement(student *model.Model, r *Report) (card.Measurement, error) {
	m := e.figures.classified
	switch {
	case r.Score != nil:
		m = card.OfScore(*r.Score, e.figures.parts, student.Config.Classes)
	case r.Agreement != nil:
		m = card.OfScore(*r.Agreement, nil, nil)
		m.Notes = []string{"These images have no labels, so the teacher's answers stand in for them."}
	case r.People != nil:
		s := r.People.Student
		m.Images, m.Scores = r.People.Faces, []card.Score{
			{Name: "nearest person is right", Value: s.Nearest, Share: true}, {Name: "equal error rate", Value: s.EqualError, Share: true},
		}
	case r.Fidelity != nil && r.Fidelity.HeldOut:
		m.Images, m.Scores = r.Fidelity.Images, []card.Score{{Name: "cosine with the teacher's features", Value: r.Fidelity.Cosine}}
		if same := r.Fidelity.SameClass; same != nil {
			m.Scores = append(m.Scores, card.Share("same class as the teacher", *same, m.Images))
		}
	}
	if c := r.Classifier; c != nil && c.Range != nil {
		m.Notes = append(m.Notes, "In use, "+c.Range.Text()+".")
	}
	if student.Refitted() && len(m.Scores) > 0 {
		m.Notes = append(m.Notes, card.Relearned)
	}
	if r.Costs != nil {
		m.Milliseconds = r.Costs.Student.Milliseconds
		return m, nil
	}
	cost, err := dryrun.CostOf(student)
	if err == nil {
		m.Milliseconds = cost.Milliseconds
	}
	return m, err
}

// writeBestCard takes the student's facts, which hold for a copy of it.
func (e *evaluation) writeBestCard(ctx context.Context, facts card.Facts, choice *wire.Choice) (err error) {
	folder := storage.Prefix(e.Run, wire.BestFolder)
	if record, err := wire.ReadRecord(ctx, e.Run); err == nil && choosing(record.Spec.Evaluate) != choosing(e.job.Spec.Evaluate) {
		facts.Commands = append(facts.Commands, choosing(e.job.Spec.Evaluate))
	}
	switch m := e.offered(choice, choice.Chosen); choice.Chosen {
	case job.BestStudent:
	case job.BestTeacher:
		data, err := storage.ReadAll(ctx, folder, model.HeadFile, model.MaxHeadBytes)
		if err != nil {
			return err
		}
		h, err := model.DecodeHead(data)
		if err != nil {
			return err
		}
		if facts.Own, facts.Staged, facts.Parent = nil, nil, ""; facts.Provenance != nil {
			facts.Provenance.Weights = "" // These are the student's.
		}
		facts.SetHead(h, "", m)
	default:
		facts.Staged = &m
	}
	choice.CardKept, err = card.Write(ctx, folder, facts)
	return err
}

// offered returns the figures of one of a choice's models, as its table has them.
func (e *evaluation) offered(choice *wire.Choice, name string) card.Measurement {
	o, m := choice.Offer(name), e.figures.offered[name]
	worth := confidence.Worth(choice.Images, e.figures.effect)
	switch {
	case o.Accuracy != nil:
		m.Images, m.Scores = choice.Images, []card.Score{card.Share("accuracy", *o.Accuracy, worth)}
		if o.MeanRecall != nil {
			m.Scores = append(m.Scores, card.Score{Name: "mean recall", Value: *o.MeanRecall, Share: true})
		}
	case o.Model != job.BestTeacher && cmp.Or(o.Agreement, o.AsStudent) != nil:
		share, measure := o.Share()
		m.Images, m.Scores = choice.Images, []card.Score{card.Share("answers "+measure, *share, worth)}
	}
	if choice.AtSites {
		m.Notes = append(m.Notes, "These images are from the places where the model is to be used.")
	} else if e.measuredStep > 0 && len(m.Scores) > 0 {
		m.Notes = append(m.Notes, card.Relearned)
	}
	m.Milliseconds = o.Milliseconds
	return m
}

// choosing returns the command that chooses a run's best model as a job does.
func choosing(v job.Evaluate) string {
	words := []string{"pupil eval RUN", public.Flag("best", v.Best)}
	for _, limit := range []struct {
		flag  string
		value float64
	}{{"max-ms", v.MaxMS}, {"max-mb", v.MaxMB}, {"min-accuracy", v.MinAccuracy}} {
		if limit.value > 0 {
			words = append(words, public.TypedFlag(limit.flag, fmt.Sprint(limit.value)))
		}
	}
	return strings.Join(words, " ")
}
