package job

import (
	"fmt"
	"slices"

	"pupil/internal/task/tasks"
)

// maxPriorRate bounds the prior's natural update, which does not converge at a rate of 2 or more.
const maxPriorRate = 2

func (d *decoder) checkLoss(s *Spec) {
	if !d.ok("loss") {
		return
	}
	if s.Teacher != nil && s.Teacher.Head.LabelPrior {
		d.checkLabelPrior("teacher.head", s.Teacher.Head.Balance, s)
	}
	first, learns := "", false
	for i, t := range s.Loss {
		path := termPath(i)
		learns = learns || t.Learns() || !d.ok(path+".weight", path+".ramp.from") || !d.ok(path+".ramp.to")
		d.checkRamp(path+".ramp", t.Ramp)
		if !d.ok(path + ".name") {
			continue
		}
		d.checkTerm(path, t, s)
		if t.Name != TermPriorMutualInformation {
			continue
		}
		if first != "" {
			d.fault(path+".name", "is a second prior_mutual_information, after %s; a job has only one prior, so remove one of them",
				first)
		}
		first = path
		d.checkPrior(path, t, s.Student)
	}
	if !learns {
		d.fault("loss", "every term has weight 0 or a ramp that stays 0, so nothing would be learnt; set a weight above 0")
	}
}

func termPath(i int) string { return fmt.Sprintf("loss.%d", i) }

// okTerms reports whether a key is valid in every term.
func (d *decoder) okTerms(s *Spec, key string) bool {
	for i := range s.Loss {
		if !d.ok(termPath(i) + "." + key) {
			return false
		}
	}
	return d.ok("loss")
}

func (d *decoder) checkRamp(path string, r Ramp) {
	if !d.ok(path+".begin", path+".end") || r.Begin < r.End {
		return
	}
	if _, ok := d.written[path+".end"]; ok {
		d.fault(path+".end", "is %v, but begin is %v; end must be greater than begin", r.End, r.Begin)
		return
	}
	d.fault(path+".begin", "is %v, but end is %v; begin must be less than end", r.Begin, r.End)
}

func (d *decoder) checkTerm(path string, t Term, s *Spec) {
	if d.ok("teacher") && s.Teacher == nil && t.NeedsTeacher() {
		d.fault(path+".name", "%s compares the student with a teacher, but the job has none; add teacher.model, or use "+
			"cross_entropy", t.Name)
	}
	if d.ok(path+".features") && t.Name == TermCrossEntropy && t.Features != FeaturesLogits {
		d.fault(path+".features", "is %s, but cross_entropy compares logits with labels; remove features, or use another "+
			"term", t.Features)
	}
	if t.LabelPrior {
		d.checkLabelPrior(path, t.Balance, s)
	}
	if t.Name == TermContrastive {
		d.checkContrastive(path, t, s)
	}
	if d.ok(path+".features", "teacher.once", "teacher.patches") && t.NeedsTeacher() && s.Teacher != nil && !tasks.Traits(s.Task).Dense {
		d.checkStored(path+".features", t.Features, s.Teacher)
	}
	if d.ok(path+".features") && t.Features == FeaturesMap && t.NeedsTeacher() {
		d.checkMap(path+".features", s)
	}
	if t.Signed && t.soft() && (t.FeatureGroups > 1 || len(t.Prior.Mean) > 0 || t.Features == FeaturesLogits) {
		d.fault(path+".signed", "makes a group of each channel of pooled features or a map; remove it, or else feature_groups, prior.mean and features: logits")
	}
	if n := t.channels(s); d.ok(path+".feature_groups", path+".features") && d.ok("student.outputs") && n > 1 && t.soft() {
		d.checkGroups(path+".feature_groups", t.FeatureGroups, n)
	}
}

// checkLabelPrior checks that key of a section, which also has a balance.
func (d *decoder) checkLabelPrior(section string, balance float64, s *Spec) {
	if key := section + ".label_prior"; d.ok("task") && !tasks.Traits(s.Task).Skewable {
		d.fault(key, "needs one class for each image, which this job lacks; remove it")
	} else if balance > 0 {
		d.fault(key, "makes up for rare classes, and %s.balance would do so a second time; remove one of them", section)
	}
}

// maxContrasted is the largest batch of a job with a contrastive term, as in package loss.
const maxContrasted = 2048

func (d *decoder) checkContrastive(path string, t Term, s *Spec) {
	switch {
	case d.ok("task") && (!tasks.Traits(s.Task).ByClass || s.Dataset.Faces):
		d.fault(path+".name", "contrastive needs one class for each image, which this job lacks; remove the term")
	case d.ok(path+".features") && t.Features != FeaturesPooled:
		d.fault(path+".features", "is %s, but contrastive compares the pooled features of images with each other; remove features", t.Features)
	case d.ok("batch") && s.Batch > maxContrasted:
		d.fault("batch", "is %d, but a contrastive term takes at most %d images; lower it, or remove the term", s.Batch, maxContrasted)
	}
}

// checkPatches checks the keys of a teacher whose stored maps a student of whole images learns.
func (d *decoder) checkPatches(s *Spec) {
	const key = "teacher.patches"
	switch t := s.Teacher; {
	case s.Patches() == 0 || !d.ok(key, "teacher.once", "teacher.only", "teacher.model"):
	case s.taughtByFile():
		d.fault(key, "needs a network, but teacher.model is a file of features; remove it")
	case t.Kept != Kept{}:
		d.fault(key, "cannot be used with teacher.kept, which has no maps; remove one of them")
	case !t.Once && !t.Only:
		d.fault(key, "requires teacher.once; set that to true")
	}
}

// checkMap enforces that a student has a single projection, for either its pooled features or its map.
func (d *decoder) checkMap(path string, s *Spec) {
	switch {
	case d.okTerms(s, "features") && s.Uses(FeaturesPooled):
		d.fault(path, "is map, but another term uses pooled; use the same features in both (a map includes its mean)")
	case d.ok("student.projection") && !s.Student.Projection:
		d.fault(path, "is map, which is compared through the student's projection; remove student.projection: false")
	}
}

func (d *decoder) checkGroups(path string, groups, channels int) {
	switch {
	case groups == 0:
	case channels%groups != 0:
		d.fault(path, "is %d, which does not divide student.outputs (%d); use a divisor", groups, channels)
	case channels/groups < 2:
		d.fault(path, "is %d, which leaves one of the %d outputs in each group, and a softmax needs 2; use at most %d", groups, channels, channels/2)
	}
}

func (d *decoder) checkPrior(term string, t Term, s Student) {
	p, path := t.Prior, term+".prior"
	if n := len(p.Weights); d.ok(path+".weights", path+".groups") && n > 0 && n != p.Groups {
		d.fault(path+".weights", "has %s for %s; use one per group", count(n, "value"), count(p.Groups, "group"))
	}
	if len(p.Weights) > 0 && !slices.ContainsFunc(p.Weights, func(w float64) bool { return w != 0 }) {
		d.fault(path+".weights", "are all 0, so the prior could never change; make at least one of them non-zero")
	}
	if n := len(p.Mean); d.ok(path+".mean", "student.outputs", term+".features") &&
		n > 0 && t.Features == FeaturesLogits && s.Outputs > 0 && n != s.Outputs {
		d.fault(path+".mean", "has %s, but student.outputs is %d; use one value per class", count(n, "value"), s.Outputs)
	}
	if d.ok(path+".rate", path+".update") && p.Update == UpdateNatural && p.Rate >= maxPriorRate {
		d.fault(path+".rate", "is %v, but the natural update does not converge at %d or more; use a rate above 0 and below %d (usually 1)",
			p.Rate, maxPriorRate, maxPriorRate)
	}
}

// soft reports whether the term compares softmax distributions.
func (t Term) soft() bool { return t.Name == TermPriorMutualInformation || t.Name == TermKL }

// channels returns the width of the student's features that the term uses, or 0 if the job file does not determine it.
func (t Term) channels(s *Spec) int {
	if t.Features != FeaturesLogits {
		return 0
	}
	return s.Student.Outputs
}

// checkStored refuses features that a teacher which sees each image only once does not leave behind.
func (d *decoder) checkStored(path, features string, t *Teacher) {
	switch {
	case features == FeaturesMap && t.Patches > 0:
	case t.Head.Fit && (features == FeaturesMap || features == FeaturesPooled && !t.Once):
		d.fault(path, "is %s, but with teacher.head the teacher sees no views; use logits, pooled with teacher.once, or map with teacher.patches", features)
	case t.Once && !t.Head.Fit && features != FeaturesPooled:
		d.fault(path, "is %s, but teacher.once stores only pooled features; use pooled, logits with teacher.head.fit, or map with teacher.patches", features)
	}
}
