package evaluate

import (
	"slices"

	"pupil/internal/base/usage"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
)

// This file chooses a run's model by the accuracy that it should have on new images.

// setGoal works out what the held-out images must show, if the job asks for an accuracy. A model has it if its range, like the student's, begins there.
func (c *contest) setGoal(r *Report) error {
	wanted := c.job.Spec.Evaluate.MinAccuracy
	if wanted == 0 {
		return nil
	}
	student := r.Classifier.Leading()
	switch {
	case student == nil || student.Accuracy == nil || student.Range == nil:
		return usage.Errorf("--min-accuracy takes held-out images with classes, and the run has none; use --best alone, or with --max-ms")
	case c.job.Spec.Dataset.Sites != "" || c.job.Spec.Evaluate.MinRecall != "":
		return usage.Errorf("--min-accuracy is not for a run with sites or --min-recall, whose accuracy has no range; use --best alone, or with --max-ms")
	}
	c.choice.Goal = &wire.Goal{Accuracy: wanted, Needed: confidence.ToShow(wanted, *student.Accuracy, student.Range.Low)}
	c.studentScore, c.meanLeads = *student.Accuracy, r.Classifier.MeanLeads()
	c.options.Lacking = new(c.choice.Goal.Needed - c.studentScore)
	return nil
}

// candidates lists those of some models that the run has. A model's score is the student's in the run's verdict, moved by its lead in the table. A faster form
// that leads has been lucky, so it gets the student's.
func (c *contest) candidates(names ...string) (all []cascade.Candidate) {
	figure := func(o *wire.Offer) *float64 {
		if c.meanLeads {
			return o.MeanRecall
		}
		return o.Accuracy
	}
	for _, name := range names {
		o := c.choice.Offer(name)
		if o == nil {
			continue
		}
		next := cascade.Candidate{Model: name, Score: c.studentScore, Milliseconds: o.Milliseconds, Megabytes: o.Megabytes}
		if own, student := figure(o), figure(c.choice.Offer(job.BestStudent)); own != nil && student != nil {
			next.Score += *own - *student
		} else if name != job.BestStudent {
			next.Score = 0
		}
		if job.OfStudent(name) {
			next.Score = min(next.Score, c.studentScore)
		}
		all = append(all, next)
	}
	return all
}

// byAccuracy are the student and its faster forms, in the order of the accuracy to expect.
var byAccuracy = []string{job.BestStudent, job.BestQuick, job.BestInt8, job.BestQuicker}

// meetGoal chooses the fastest model that has the accuracy, unless the job names one or none is within the limits. It notes whether the chosen one misses it.
func (c *contest) meetGoal() {
	goal, all := c.choice.Goal, c.candidates(slices.Concat(byAccuracy, []string{job.BestCascade, job.BestTeacher})...)
	switch chosen, reached := c.options.Reaching(all, goal.Needed); {
	case c.job.Spec.Evaluate.Best != job.BestAuto || chosen == "":
	case reached:
		c.choice.Chosen, c.choice.Reason = chosen, "it is the fastest model that should have the accuracy that was asked for"
	case c.options.Limit != cascade.Cost{}:
		c.choice.Chosen, c.choice.Reason = chosen, "it is the most accurate model within the limits"
	default:
		c.choice.Chosen, c.choice.Reason = chosen, "it is the most accurate model"
	}
	goal.Missed = !slices.ContainsFunc(all, func(m cascade.Candidate) bool { return m.Model == c.choice.Chosen && m.Score >= goal.Needed })
}
