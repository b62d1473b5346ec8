package verdict

import (
	"cmp"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

// fresh is the number of new images that a range is for.
const fresh = 400

// Interval is where the accuracy on a few hundred new images falls in 95% of cases, if it was a share of n others. It is Wilson's interval (1927) for
// the noise of both samples, whose groups have a design effect.
func Interval(share float64, n int, effect float64) (low, high float64) {
	return confidence.Interval(share, max(1, confidence.Worth(n*fresh/(n+fresh), effect)))
}

// Familiar describes a score on images of learned series, which are worth so many images with even classes.
func Familiar(score float64, images, worth int) *wire.Familiar {
	f := &wire.Familiar{Images: images, Score: score}
	f.Low, f.High = Interval(score, worth, 1)
	return f
}

// fineTuning is how much a student was seen to gain on the better of the two heads.
const fineTuning = 0.03

// byAgreement moves the ends of a range that spans the cross-validated heads. The student is as accurate as its teacher wherever they agree. Most of their
// disagreements are about images that the teacher gets wrong too, so only a share of them counts. That no longer holds when they outnumber the teacher's
// mistakes, so the agreement also bounds both ends.
func byAgreement(v *wire.CrossValidation, low, high, effect float64) (float64, float64) {
	const lost = 0.2 // of the disagreements; docs/results.md says how often the range holds
	teacher, _ := Interval(v.Teacher, v.Labels, effect)
	least, most := Interval(v.Agreement, v.Compared, effect)
	return min(max(low, teacher-lost*(1-v.Agreement)), least), min(high, most+1-teacher)
}

// leaky says whether so many held-out images have their like among the training images that it shows in the accuracy.
func leaky(leaked, images int) bool { return 20*leaked > images }

// leaks says so, and names the figure that is inflated.
func leaks(leaked, images int, figure string) []string {
	if !leaky(leaked, images) {
		return nil
	}
	return []string{fmt.Sprintf("At least %d of the held-out images %s the same scene among the training images, which inflates the %s.",
		leaked, plural.Word(leaked, "has", "have"), figure)}
}

// Range is the accuracy to expect on new images, or the mean recall if that leads; nil: nothing says.
//
// It is the interval of the held-out accuracy, or else spans those of the cross-validated heads, narrowed by the student's agreement with its teacher.
// Learned series that score clearly higher get a range of their own. If they were not measured, the range is widened by what the teacher's features show: the
// student is taken to lose as large a share of its right answers on new scenes, and of its mistakes on images like these.
func Range(f Figures) *wire.Range {
	c, r := f.Classifier, &wire.Range{AtHome: f.Spec != nil && f.Spec.Dataset.Sites != ""}
	teacher := f.Review.Alike // its accuracy on the images that the interval is from
	switch v := c.CrossValidated; {
	case c.Accuracy != nil:
		if r.Low, r.High = Interval(*c.Accuracy, c.Images, f.Effect); c.MeanLeads() {
			r.Low, r.High, r.MeanRecall = c.ByClass.Low, c.ByClass.High, true
		}
		if c.Teacher != nil {
			teacher = *c.Teacher
		}
	case v != nil && v.Untrained > 0:
		v = new(*v)
		v.Labels, r.MeanRecall = cmp.Or(f.Worth, v.Labels), v.MeanRecall
		r.Low, _ = Interval(min(v.Untrained, v.Teacher), v.Labels, f.Effect)
		_, r.High = Interval(max(v.Untrained, v.Teacher), v.Labels, f.Effect)
		r.High = min(1, r.High+fineTuning)
		r.Low *= v.Learned // a student that has not learned its labels is short of both
		if v.Compared > 0 {
			r.Low, r.High = byAgreement(v, r.Low, r.High, f.Effect)
		}
	default:
		return nil
	}
	switch alike, scenes := f.Review.Alike, f.Review.Scenes; {
	case c.Familiar != nil && c.Familiar.Score > r.High:
		r.InSeries, r.Familiar = true, c.Familiar
	case c.Familiar != nil:
		r.High = max(r.High, c.Familiar.High)
	case !f.Review.InSeries:
	case alike > 0:
		r.InSeries = true
		if scenes < teacher {
			r.Low *= scenes / teacher
		}
		if alike > teacher {
			r.High = 1 - (1-r.High)*(1-alike)/(1-teacher)
		}
	case c.Accuracy != nil && !leaky(f.Review.Leaked, c.Images): // the held-out series are the new scenes
		r.InSeries, r.High = true, max(r.High, deref(c.Training))
	}
	r.SameScenes = !r.InSeries && c.Accuracy != nil && leaky(f.Review.Leaked, c.Images)
	if r.SameGroups = c.Accuracy != nil && f.Review.Shared > 0; r.SameGroups {
		r.InSeries, r.SameScenes, r.Familiar = false, false, nil
	}
	return r
}

// caveats say what the accuracies rest on, where that is not plain.
func caveats(f Figures) (out []string) {
	c := f.Classifier
	switch r := c.Range; {
	case r == nil:
	case r.InSeries && c.Familiar != nil && f.Review.Grouped:
		out = append(out, fmt.Sprintf("The student gets %s on groups that are new to it, and %s on %d further images of the groups and series that it has learned.",
			percent(*c.Accuracy), percent(c.Familiar.Score), c.Familiar.Images))
	case r.InSeries && c.Familiar != nil:
		out = append(out, fmt.Sprintf("The images seem to come in series. The student gets %s on series that are new to it, and %s on %d further images of those "+
			"that it has learned. Go by the first for a new batch, place or day, and by the second for more images from the same ones.",
			percent(*c.Accuracy), percent(c.Familiar.Score), c.Familiar.Images))
	case r.SameScenes:
		out = append(out, fmt.Sprintf("The accuracy on new scenes is unknown, because %d of the held-out images show scenes that the student has learned. "+
			"To measure it, take images at another place or time.", f.Review.Leaked))
	case r.InSeries:
		out = append(out, "The images come in series, so the accuracy depends on where new ones are taken: "+r.Text()+". That is an estimate; "+
			"to measure it, take images at another place or time.")
	}
	if c.Accuracy != nil && (c.Range == nil || !c.Range.SameScenes && !c.Range.SameGroups) {
		out = append(out, leaks(f.Review.Leaked, c.Images, "accuracy")...)
	}
	out = append(out, groups(f)...)
	if f.Review.ChoseTeacher && c.Range != nil {
		out = append(out, "The images that measure the teacher were also used to choose it, which may inflate its accuracy slightly.")
	}
	if c.Accuracy != nil && f.Spec.Plateau.Patience > 0 {
		out = append(out, "The held-out images also decide when training stops (plateau.patience), which may inflate the accuracy slightly.")
	}
	return out
}

// unmeasured judges a student without held-out images.
func unmeasured(f Figures) (finding, next string) {
	const measure = "put them in one folder per class, and run pupil predict STUDENT FOLDER."
	reach := percent
	if v := f.Classifier.CrossValidated; v != nil && v.MeanRecall {
		reach = func(share float64) string { return "a mean recall of " + percent(share) }
	}
	switch v := f.Classifier.CrossValidated; {
	case v != nil && f.Spec.Student.Continues:
		return fmt.Sprintf("No labels were held out, so the student itself was not measured. Cross-validated on the %s, a head on the teacher's features reaches %s.",
			plural.Count(v.Labels, "label"), reach(v.Teacher)), "To measure it, label 50 new random images: " + measure
	case v != nil && v.Compared > 0:
		return fmt.Sprintf("No labels were held out, so the student's accuracy is an estimate. Cross-validated on the %s, a head on the teacher's features reaches %s. "+
				"The student gives the teacher's answer for %s of %d unlabelled images that it was not trained on.",
				plural.Count(v.Labels, "label"), reach(v.Teacher), percent(v.Agreement), v.Compared),
			"For a better estimate, label 50 new random images: " + measure
	case v != nil:
		return fmt.Sprintf("No labels were held out, so the student itself was not measured. Cross-validated on the %s, "+
				"a head on the teacher's features reaches %s, and one on the student's initial weights %s. "+
				"A student that has learned its labels usually lands between the two; this one gets %s of them right.",
				plural.Count(v.Labels, "label"), reach(v.Teacher), percent(v.Untrained), percent(v.Learned)),
			"For a better estimate, label 50 new random images: " + measure
	case f.Known > 0 && f.Spec.Dataset.Refit:
		return "Accuracy on new images is unknown, because the student or its initial weights have learned the held-out images.",
			fmt.Sprintf("To train a student further and still measure it, start from its run's folder %q.", refit.Folder)
	case f.Unlabelled:
		return "Accuracy on new images is unknown, because no image has a label. The student has learned to agree with its teacher, but agreement is not accuracy.",
			"Label 50 new random images: " + measure
	case f.OnlyExamples:
		return "Accuracy on new images is unknown, because only some classes have labelled images.", "Label 50 new random images: " + measure
	}
	if f.Review.InSeries {
		return "Accuracy on new images is unknown, because the images come in series and none was held out.", "Take images at another place or time, " + measure
	}
	return "Accuracy on new images is unknown, because the job has no held-out images of its classes.",
		"To measure accuracy, set aside a tenth of each class's images before training, and point dataset.test to them."
}
