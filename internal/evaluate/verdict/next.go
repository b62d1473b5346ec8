package verdict

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

const pretrained = "Start from pretrained weights: set student.init, or create the job with pupil init, which downloads them."

// confused is the accuracy below which an augmentation may be hiding what tells the classes apart.
const confused = 0.7

// lacking is the advice that comes before any other: too few images, or images that do not show the classes.
func lacking(f Figures, v *wire.Verdict) (out []string) {
	text := moreOfRare(f.Classifier.ByClass)
	if f.scarce() && (text == "" || !f.Spec.AimsAtRecall()) {
		text = fmt.Sprintf("Add images: %s for %s are too few. Aim for 30 or more per class.", plural.Count(f.Trained, "training image"), plural.Count(f.Classes, "class"))
	}
	if text != "" {
		out, v.Actions = append(out, text), append(v.Actions, wire.Action{Action: wire.ActionPictures, Text: text})
	}
	if atChance(f, v) {
		out = append(out, causes(f)...)
	}
	return out
}

// next is what to try, the most promising first.
func next(f Figures, v *wire.Verdict) []string {
	s, out := f.Spec, append([]string{}, lacking(f, v)...)
	add := func(when bool, text string, args ...any) {
		if when {
			out = append(out, fmt.Sprintf(text, args...))
		}
	}
	offer := func(action string, when bool, text string, args ...any) {
		add(when, text, args...)
		if when {
			words, _, _ := strings.Cut(out[len(out)-1], ": ") // a command follows
			v.Actions = append(v.Actions, wire.Action{Action: action, Text: strings.TrimSuffix(words, ".") + "."})
		}
	}
	c := f.Classifier
	add(f.Fitted != nil && compare(*f.Fitted, c.Images, *c.Accuracy, c.Images) == better,
		"Fit a new classifier on this student's features with pupil fit-head: it reaches %s.", percent(deref(f.Fitted)))
	add(f.Taught && !s.Uses(job.FeaturesLogits) && v.Compared["teacher"] == worse,
		"Match the teacher's predictions instead of its features: --set 'loss=[{name: kl, features: logits, teacher_temperature: 4, student_temperature: 4}]'")
	if i := termWithLabels(s); i >= 0 && v.State != wire.StateFailed { // docs/loss.md has the figures
		keys := closer(s, i)
		add(f.Taught && v.Compared["teacher"] == worse && keys != "", "Make the student follow its teacher more closely:%s", keys)
		add(caughtUp(f, v) && s.Loss[i].Weight >= heavy,
			"The student has caught up with its teacher, and may improve if the labels get equal weight: --set loss.%d.weight=1", i)
		add(f.Taught && v.Compared["teacher"] == better, "Try training without this teacher: it is less accurate than the student, and may hold it back.")
	}
	add(slowStart(s.Student) && *c.Accuracy < learnt, "Use an initialisation from which MobileNet learns faster: --set student.identity_init=true")
	byHeart := overfits(c)
	switch v.State {
	case wire.StateFailed:
		offer(wire.ActionPictures, byHeart && !f.scarce(), "Add images: the student has only memorised these.")
		offer(wire.ActionTrain, !atChance(f, v) && !byHeart && !f.scarce(), "Train longer: %s", longer(s))
		offer(wire.ActionKnown, s.Student.Init == "", pretrained)
		add(!byHeart, "Lower the learning rate: --set optimizer.learning_rate=%.2g", s.Optimizer.LearningRate/10)
		add(s.Teacher != nil && v.Compared["teacher"] != worse, "Use a teacher that was trained on similar images, or train on the labels only.")
		add(!atChance(f, v), "Preview what the network sees: %s", wire.ViewsCommand)
	case wire.StateOverfitting:
		offer(wire.ActionPictures, !f.scarce(), "Add images, especially of the classes that it confuses.")
		add(!varied(s), "Unless orientation or size matters, use more augmentation: %s", moreViews(s))
		offer(wire.ActionKnown, s.Student.Init == "", pretrained)
		add(s.Teacher == nil, "Add a teacher that is good at such images: set teacher.model in the job file.")
	case wire.StateLearning:
		offer(wire.ActionTrain, !f.scarce(), "Train longer: %s", longer(s))
		offer(wire.ActionKnown, s.Student.Init == "", pretrained)
		add(s.Student.Width < 1, "Use a larger student: --set student.width=%g", min(1, 2*s.Student.Width))
	case wire.StateSettled:
		room := *c.Accuracy < learnt && !caughtUp(f, v) // Distilling a classifier aims no higher than its teacher.
		offer(wire.ActionPictures, room && !f.scarce(), "Add images, especially of the classes that it confuses.")
		add(room && s.Student.Width < 1, "Use a larger student: --set student.width=%g", min(1, 2*s.Student.Width))
	}
	if *c.Accuracy < confused && !atChance(f, v) && !f.scarce() {
		out = append(out, hidden(s)...)
	}
	add(c.Margin > 0.05 && !c.MeanLeads(), "Hold out more images (dataset.test): with %d, the margin of error is ± %s.", c.Images,
		plural.Count(Points(c.Margin), "point"))
	return out
}

// slowStart says whether the student is a MobileNetV2 with torchvision's random weights.
func slowStart(s job.Student) bool {
	return strings.HasPrefix(s.Architecture, "mobilenet_v2") && s.Init == "" && !s.IdentityInit
}

// termWithLabels is the number of the term of mutual information in a job that also learns from labels, or -1.
func termWithLabels(s *job.Spec) int {
	term := func(name string) int {
		return slices.IndexFunc(s.Loss, func(t job.Term) bool { return t.Name == name })
	}
	if term(job.TermCrossEntropy) < 0 {
		return -1
	}
	return term(job.TermPriorMutualInformation)
}

// heavy is the weight at which a student ends about as good as its teacher, whether that is good or bad.
const heavy = 10

// closer are the keys that make term i count for more than the labels, and compare maps where the job allows it; "": it does both.
func closer(s *job.Spec, i int) (keys string) {
	if s.Loss[i].Weight < heavy {
		keys = fmt.Sprintf(" --set loss.%d.weight=%d", i, heavy)
	}
	others := job.Spec{Loss: slices.Delete(slices.Clone(s.Loss), i, i+1)}
	if s.Loss[i].Features == job.FeaturesPooled && !others.Uses(job.FeaturesPooled) && seesTeachers(s) && s.Student.Projection {
		keys += fmt.Sprintf(" --set loss.%d.features=%s", i, job.FeaturesMap)
	}
	return keys
}

func deref(v *float64) float64 {
	if v == nil {
		return 0
	}
	return *v
}

// moreViews are the flags that vary what the student sees.
func moreViews(s *job.Spec) string {
	const small = 48 // pixels: a part of such an image, made larger, would be blurred
	view := "student"
	if seesTeachers(s) {
		view = "teacher"
	}
	if s.Student.Size <= small {
		return fmt.Sprintf("--set views.%[1]s.flip=0.5 --set views.%[1]s.shift=0.0625", view)
	}
	return fmt.Sprintf("--set views.%[1]s.flip=0.5 --set 'views.%[1]s.crop.scale=[0.5, 1]'", view)
}

// varied reports whether the student sees an image differently each time. That may be through its own view, or through a teacher's view that it shares.
func varied(s *job.Spec) bool {
	drawn := func(v job.View) bool {
		return v.Shift > 0 || v.Flip > 0 || v.Warp > 0 || v.Rotate > 0 || v.Brightness > 0 || v.Occlude.Probability > 0 || v.Crop.Scale[0] < v.Crop.Scale[1]
	}
	if seesTeachers(s) {
		return drawn(s.Views.Teacher)
	}
	return drawn(s.Views.Student) || s.Teacher != nil && s.Views.Policy == job.PolicyNested && drawn(s.Views.Teacher)
}

// seesTeachers says whether the student has no view of its own.
func seesTeachers(s *job.Spec) bool { return s.Teacher != nil && s.Views.Policy == job.PolicySame }

// longer are the keys that double the training, and its views where the student would otherwise see each twice as often.
func longer(s *job.Spec) string {
	keys := fmt.Sprintf("--set steps=%d", 2*s.Steps)
	if s.Epochs > 0 {
		keys = fmt.Sprintf("--set epochs=%g", 2*s.Epochs)
	}
	if (seesTeachers(s) || s.Views.Stored) && s.Views.Repeat > 0 {
		keys += fmt.Sprintf(" --set views.repeat=%d", 2*s.Views.Repeat)
	}
	return keys
}
