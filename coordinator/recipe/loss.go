package recipe

import (
	"fmt"
	"slices"

	"pupil/coordinator/job"
	"pupil/internal/net/arch"
)

// Stored reports whether the student learns the teacher's stored features. The teacher must have the time to see every image.
func (w Requirements) Stored() bool {
	if w.Replaces { // such a teacher is quick enough to see each view
		return false
	}
	if w.Teacher == nil || !w.Teacher.file() && (w.Start == nil || !w.Start.Deep && w.Start.Architecture != arch.ONNX) || w.traits().Dense {
		return false
	}
	return w.Head && w.Labelled == 0 || w.Extractor() || w.Teacher.file()
}

// Extractor reports whether the student will have no classifier, because neither the images nor the teacher have classes.
func (w Requirements) Extractor() bool {
	return w.Teacher != nil && len(w.Pictures.Classes) == 0 && !w.Supervised() && !w.answers()
}

// lossWriter appends terms to a job's loss.
type lossWriter struct {
	brief
	rung rung
	*file
	terms int
}

// term starts a term, and returns the prefix of its keys.
func (l *lossWriter) term(name, why string) string {
	path := fmt.Sprintf("loss.%d.", l.terms)
	l.terms++
	l.set(path+"name", name, why)
	return path
}

func (r *Recipe) writeLoss() {
	l := &lossWriter{brief: r.request, rung: r.rung, file: &r.file}
	l.teacherTerms(l)
	l.labelTerms(l)
	if l.Components > 0 {
		l.patchFeatures()
	}
}

// features adds the terms that learn the teacher's own outputs.
func (l *lossWriter) features() {
	if l.Stored() {
		l.storedFeatures()
	} else if l.live {
		l.liveTeacher()
	}
}

// pooled adds the terms that learn one label for each image.
func (l *lossWriter) pooled() {
	switch {
	case !l.traits().ByClass:
		l.targets()
	case l.Head && l.Weak && l.Stored() && l.Pictures.labelled() >= l.Pictures.Train: // the student will know better than the head
		l.labels(0.1)
	case l.Head:
		l.headAndLabels()
	case l.Supervised():
		l.labels(0.1)
	}
	if l.contrasts() {
		l.set(l.term(job.TermContrastive, "draw the features of one class together, for search and galleries")+"weight", 0.3, "")
	}
	if l.Head && len(l.Pictures.Classes) > job.ManyClasses {
		l.set("collapse.used_classes", 0, "with this many classes, a student predicts only a few of them in its first few hundred steps")
	}
}

// contrasts reports whether the loss has a contrastive term. Beside a teacher, that term costs accuracy.
func (w brief) contrasts() bool {
	return w.Teacher == nil && w.fineTuned && w.classifies() && !w.OlderLoss && w.Pictures.Train >= ample
}

// storedFeatures is the default's main term; docs/loss.md says what it gains. A weight of 30 and a projection
// fitted beforehand add nothing. The projection must start at zero: a random one ruins MobileNetV3-Small.
func (l *lossWriter) storedFeatures() {
	var path string
	if l.learnsPatches(l.rung) {
		path = l.cells()
	} else {
		path = l.term(job.TermPriorMutualInformation, "match the teacher's stored features")
		l.set(path+"start.kl", 1, "relative weight of the KL term that comes with it")
	}
	if l.Extractor() {
		return
	}
	weight, why := 10.0, ""
	if l.Weak {
		weight, why = 2, "low, because they predict your labels little better than the student's own"
	}
	if n := l.Pictures.Train; n < ample {
		weight, why = short(weight*float64(n)/ample), "lowered, because the student would learn the features of so few images by heart"
	}
	l.set(path+"weight", weight, why)
}

// headAndLabels trains the classifier on the head's predictions and, if every image has a label, on the labels.
func (l *lossWriter) headAndLabels() {
	path := l.term(job.TermKL, "match the teacher's predictions, which include the labels")
	l.set(path+"features", job.FeaturesLogits, "")
	switch labelled := l.fineTuned && l.Pictures.labelled() >= l.Pictures.Train; {
	case labelled && l.rung.views > 0: // a label says little about a small crop or a blend
		l.soften(path, 2)
		l.set(l.labels(0.2)+"weight", 0.1, "")
	case labelled && l.learnsPatches(l.rung):
		l.soften(path, 2)
		l.set(l.labels(0.2)+"weight", 0.3, "")
	case labelled:
		l.set(path+"weight", 0.5, "")
		l.set(l.labels(0.2)+"weight", 0.5, "")
	}
}

func (l *lossWriter) liveTeacher() {
	switch {
	case l.answers():
		l.predictions()
		l.term(job.TermPriorMutualInformation, "match the teacher's features, which say more than its classes")
	case l.comparesMaps:
		path := l.term(job.TermPriorMutualInformation, "match the teacher's features")
		l.set(path+"features", job.FeaturesMap, "at each position of the feature map, not only pooled")
		l.set(path+"weight", 10, "the teacher knows your classes, so it counts more than the labels; use 1 if it is not good at them")
	default:
		l.term(job.TermPriorMutualInformation, "match the teacher's features")
	}
}

// predictions adds the term that learns a live teacher's logits.
func (l *lossWriter) predictions() {
	l.soften(l.term(job.TermKL, "match the teacher's predictions, including the unlikely classes"), 4)
}

// soften gives the term with some prefix a temperature.
func (l *lossWriter) soften(path string, temperature int) {
	l.set(path+"teacher_temperature", temperature, "gives the unlikely classes more weight")
	l.set(path+"student_temperature", temperature, "")
	l.set(path+"weight", temperature*temperature, "compensates for the temperature")
}

// labels adds the cross-entropy, and returns the prefix of its keys.
func (l *lossWriter) labels(smoothing float64) string {
	path := l.term(job.TermCrossEntropy, "learn from the labels")
	l.set(path+"label_smoothing", smoothing, "allows for wrong labels")
	if balance := l.Pictures.balance(); balance > 0 {
		l.set(path+"balance", balance, "images of rare classes count more")
	}
	return path
}

// labelled counts the training images that have a label.
func (p Pictures) labelled() (n int) {
	for _, images := range p.Classes {
		n += images
	}
	return n + p.Targets
}

// balance is how far classes should be weighted equally, from 0 to 1, given how many times larger the largest is than the smallest.
func (p Pictures) balance() float64 {
	switch {
	case len(p.Classes) < 2 || slices.Max(p.Classes) <= 3*slices.Min(p.Classes):
		return 0
	case slices.Max(p.Classes) < 5*slices.Min(p.Classes):
		return 0.5
	}
	return 1
}
