package verdict

import (
	"fmt"

	"pupil/coordinator/wire"
	"pupil/internal/plural"
)

// interval is where the accuracy on a few hundred new images falls in 95% of cases, if it was a share of n others. It is Wilson's interval (1927) for
// the noise of both samples.
func interval(share float64, n int) (low, high float64) {
	const fresh = 400
	n = max(1, n*fresh/(n+fresh))
	middle, margin := (share*float64(n)+z*z/2)/(float64(n)+z*z), Margin(share, n)
	return max(0, middle-margin), min(1, middle+margin)
}

// fineTuning is how much a student was seen to gain on the better of the two heads.
const fineTuning = 0.03

// leaky says whether so many held-out images have their like among the training images that it shows in the accuracy.
func (f Figures) leaky() bool { return 20*f.Review.Leaked > f.Classifier.Images }

// Range is the accuracy to expect on new pictures; nil: nothing tells.
//
// It is the interval of the held-out accuracy, or else spans those of the cross-validated heads. For pictures in series it is widened by what the teacher's
// features show: the student is taken to lose as large a share of its right answers on new scenes, and of its mistakes on pictures like these.
func Range(f Figures) *wire.Range {
	c, r := f.Classifier, &wire.Range{}
	teacher := f.Review.Alike // its accuracy on the images that the interval is from
	switch v := c.CrossValidated; {
	case c.Accuracy != nil:
		if r.Low, r.High = interval(*c.Accuracy, c.Images); c.Teacher != nil {
			teacher = *c.Teacher
		}
	case v != nil:
		r.Low, _ = interval(min(v.Untrained, v.Teacher), v.Labels)
		_, r.High = interval(max(v.Untrained, v.Teacher), v.Labels)
		r.High = min(1, r.High+fineTuning)
		r.Low *= v.Learned // a student that has not learned its labels is short of both
	default:
		return nil
	}
	switch alike, scenes := f.Review.Alike, f.Review.Scenes; {
	case !f.Review.InSeries:
	case alike > 0:
		if r.InSeries = true; scenes < teacher {
			r.Low *= scenes / teacher
		}
		if alike > teacher {
			r.High = 1 - (1-r.High)*(1-alike)/(1-teacher)
		}
	case c.Accuracy != nil && !f.leaky(): // the held-out series are the new scenes
		r.InSeries, r.High = true, max(r.High, deref(c.Training))
	}
	return r
}

// caveats say what the accuracies rest on, where that is not plain.
func caveats(f Figures) (out []string) {
	c := f.Classifier
	if r := c.Range; r != nil && r.InSeries {
		out = append(out, "The pictures come in series, so the accuracy depends on where new ones are taken: "+r.Text()+". "+
			"That is an estimate; to measure it, take pictures at another place or time.")
	}
	if c.Accuracy != nil && f.leaky() {
		out = append(out, fmt.Sprintf("At least %d of the held-out pictures %s a near copy, or a picture of the same scene, among the training pictures; that flatters the accuracy.",
			f.Review.Leaked, plural.Word(f.Review.Leaked, "has", "have")))
	}
	if f.Review.ChoseTeacher && c.Range != nil {
		out = append(out, "Pictures that measure the teacher have also helped to choose it, which may flatter it a little.")
	}
	if c.Accuracy != nil && f.Spec.Plateau.Patience > 0 {
		out = append(out, "The held-out pictures also decide when the training ends (plateau.patience), which may flatter the accuracy a little.")
	}
	return out
}

// unmeasured judges a student without held-out images.
func unmeasured(f Figures) (finding, next string) {
	const measure = "put them into a folder for each class, and measure the student with worker classify STUDENT FOLDER."
	switch v := f.Classifier.CrossValidated; {
	case v != nil:
		return fmt.Sprintf("No label was held out, so the student itself is not measured. By cross-validation on the %s, a head on the teacher's features gets %s right, "+
				"and one on the student's starting weights %s. A student that has learned its labels usually ends between the two; this one knows %s of them.",
				plural.Count(v.Labels, "label"), percent(v.Teacher), percent(v.Untrained), percent(v.Learned)),
			"For a closer figure, label 50 more pictures, chosen at random: " + measure
	case f.Unlabelled:
		return "How good it is on new pictures is not known: no picture has a label. The student has learned to agree with its teacher, and agreement is not accuracy.",
			"Label 50 pictures, chosen at random: " + measure
	}
	return "How good it is on new pictures is not known: the job has no held-out pictures of its classes.",
		"Put a tenth of the pictures of each class aside before the training, and name them with dataset.test: then a run can say how good its student is."
}
