package setup

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/internal/job"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/objective"
	"pupil/loss"
)

// buildLoss makes the loss over the heads that its terms look at: logits, and pooled features or feature maps.
func (j *Job) buildLoss(ctx context.Context) error {
	if j.dense() != nil {
		return j.buildSceneLoss(ctx)
	}
	for _, features := range []string{job.FeaturesLogits, job.FeaturesPooled, job.FeaturesMap} {
		if j.Spec.Uses(features) {
			j.Heads = append(j.Heads, j.head(features))
		}
	}
	if j.Spec.Contrasts() && j.headOf(job.Term{Name: job.TermContrastive}) < 0 {
		j.Heads = append(j.Heads, objective.Head{Student: graph.Pooled}) // the term ignores the teacher's side
	}
	var heads []loss.Head
	for _, from := range j.Heads {
		heads = append(heads, loss.Head{Teacher: j.teacherWidth(from.Teacher), Student: j.Student.Width(from.Student), Positions: from.Positions(j.Trained)})
	}
	if err := j.checkClasses(); err != nil {
		return err
	}
	var terms []loss.Config
	for i, t := range j.Spec.Loss {
		head := j.headOf(t)
		if err := j.checkTerm(t, heads[head]); err != nil {
			return fmt.Errorf("loss.%d: %w", i, err)
		}
		c := lossConfig(t, head, t.GroupsOf(heads[head].Student))
		c.Shared = j.Spec.Student.Replaces
		if t.Name == job.TermKL && t.Features == job.FeaturesLogits && j.Spec.FitsHead() && t.FeatureOrder == job.OrderContiguous {
			t.Balance, t.LabelPrior = j.Spec.Teacher.Head.Balance, j.Spec.Teacher.Head.LabelPrior && c.FeatureGroups == 1
		}
		c, err := j.Task.Term(ctx, j.Data, task.Term{
			Config: c, Logits: t.Features == job.FeaturesLogits, Width: heads[head].Student, Balance: t.Balance, Adjusted: t.LabelPrior,
		})
		if err != nil {
			return fmt.Errorf("loss.%d: %w", i, err)
		}
		terms = append(terms, c)
	}
	var err error
	j.Loss, err = loss.New(terms, heads, j.Spec.Batch, j.Spec.Seed)
	return err
}

// headOf returns the position of a term's head among the job's, or -1.
func (j *Job) headOf(t job.Term) int {
	if t.Name == job.TermContrastive { // which shapes the features that galleries use, not their projection
		return slices.IndexFunc(j.Heads, func(h objective.Head) bool { return h.Student == graph.Pooled })
	}
	return slices.Index(j.Heads, j.head(t.Features))
}

// teacherWidth is that of one of the teacher's outputs as the loss sees it, or 0 if there is none.
func (j *Job) teacherWidth(o graph.Output) (width int) {
	switch {
	case o == graph.Logits:
		width, _ = j.answers()
	case j.Teacher != nil:
		width = cmp.Or(j.Spec.Patches(), j.Teacher.Width(o))
	case j.TeacherFile != nil:
		width = j.TeacherFile.Width
	}
	return width
}

// head names the outputs of both networks that some features are.
func (j *Job) head(features string) objective.Head {
	switch {
	case features == job.FeaturesLogits:
		return objective.Head{Teacher: graph.Logits, Student: graph.Logits}
	case features == job.FeaturesMap && j.Spec.Patches() > 0:
		return objective.Head{Teacher: graph.FeatureMap, Student: graph.ProjectedCells}
	case features == job.FeaturesMap:
		return objective.Head{Teacher: graph.FeatureMap, Student: graph.ProjectedMap}
	case j.StudentConfig.Projection > 0:
		return objective.Head{Teacher: graph.Pooled, Student: graph.Projection}
	}
	return objective.Head{Teacher: graph.Pooled, Student: graph.Pooled}
}

// checkClasses refuses logits that one term compares with the teacher's and another with labels, if the two name their
// classes in different orders.
func (j *Job) checkClasses() error {
	_, teacher := j.answers()
	data := j.logits()
	if !j.imitates() || !j.labelled() || len(teacher) == 0 {
		return nil
	}
	for i, name := range data {
		if i >= len(teacher) || teacher[i] != name {
			have := "none"
			if i < len(teacher) {
				have = fmt.Sprintf("%q", teacher[i])
			}
			return fmt.Errorf("loss: one term compares the logits with the teacher's and another with labels, but class %d is %q in the "+
				"dataset and %s in the teacher's config.json; import the data with the teacher's classes in its order", i, name, have)
		}
	}
	return nil
}

// checkTerm checks that a term can compare the two networks' outputs.
func (j *Job) checkTerm(t job.Term, h loss.Head) error {
	if !t.NeedsTeacher() {
		return nil
	}
	if h.Teacher == 0 {
		return fmt.Errorf("features is %s, but the teacher in %s has no classifier; use pooled", t.Features, j.Spec.Teacher.Model)
	}
	groups := t.GroupsOf(h.Student)
	over := t.Name == job.TermPriorMutualInformation && t.Joint == job.JointProduct && t.Start.KL == 0 && groups == 1 && !t.Signed
	if h.Teacher != h.Student && !over {
		advice := "set student.outputs to the teacher's width (only prior_mutual_information with the product joint, " +
			"start.kl 0 and one feature group accepts different widths)"
		if t.Features == job.FeaturesPooled {
			advice = "set student.projection to true"
		}
		return fmt.Errorf("the teacher's features (%s) have width %d and the student's %d, and %s compares them one by one; %s",
			t.Features, h.Teacher, h.Student, t.Name, advice)
	}
	soft := t.Name == job.TermPriorMutualInformation || t.Name == job.TermKL
	if soft && (h.Student%groups != 0 || groups > 1 && h.Student/groups < 2) {
		return fmt.Errorf("feature_groups is %d, but the features (%s) have width %d; give a number that divides it into groups of "+
			"2 or more", groups, t.Features, h.Student)
	}
	if n := len(t.Prior.Mean); t.Name == job.TermPriorMutualInformation && n > 0 && n != h.Student {
		return fmt.Errorf("prior.mean has %d values; the features have width %d", n, h.Student)
	}
	return nil
}

// labelled says whether a term compares the logits with the dataset's labels.
func (j *Job) labelled() bool {
	return slices.ContainsFunc(j.Spec.Loss, func(t job.Term) bool { return !t.NeedsTeacher() && t.Features == job.FeaturesLogits })
}

// imitates says whether a term compares the student's logits with the teacher's.
func (j *Job) imitates() bool {
	return slices.ContainsFunc(j.Spec.Loss, func(t job.Term) bool { return t.NeedsTeacher() && t.Features == job.FeaturesLogits })
}

func lossConfig(t job.Term, head, groups int) loss.Config {
	return loss.Config{
		Name: t.Name, Head: head, Weight: t.Weight, Ramp: loss.Ramp(t.Ramp),
		FeatureGroups: groups, FeatureOrder: t.FeatureOrder, Standardize: t.Standardize, Signed: t.Signed,
		TeacherTemperature: t.TeacherTemperature, StudentTemperature: t.StudentTemperature,
		LabelSmoothing: t.LabelSmoothing, Joint: t.Joint, Posterior: t.Posterior,
		Prior: loss.PriorConfig(t.Prior), Start: loss.Start(t.Start),
	}
}
