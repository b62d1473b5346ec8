package command

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/grouping"
	"pupil/internal/data/splitname"
	"pupil/internal/job/wire"
	"pupil/internal/net/arch"
	"pupil/internal/task/tasks"
	"pupil/storage/location"
	"pupil/storage/npy"
)

// printFallback says what the plan had to do without: enough minutes, or a default model. That goes last, where it cannot be missed.
func printFallback(w io.Writer, r *plan.Result) {
	if r.Advice != "" {
		fmt.Fprintln(w, r.Advice)
	}
	if r.Fallback != "" {
		fmt.Fprintf(w, "\nwarning: %s\n", strings.ReplaceAll(r.Fallback, "\n", "\nwarning: "))
		fmt.Fprintln(w, "Once the cause is mended, choose a new folder to start afresh with what was missing.")
	}
}

// printFindings summarises the check.
func printFindings(w io.Writer, r *plan.Result, c plan.Config) {
	if len(r.Findings) == 0 {
		return
	}
	fmt.Fprintf(w, "checked %s:\n  %s\n", count(r.Checked, "image"), strings.Join(r.Findings, "\n  "))
	fmt.Fprintf(w, "  to see them: %s\n", findingsCommand(r, c))
}

// findingsCommand is the one that shows the findings.
func findingsCommand(r *plan.Result, c plan.Config) string {
	if r.Update != nil { // the findings cover the old images too
		c = plan.Config{Pictures: filepath.Join(filepath.Dir(r.Job), splitname.Train)}
	}
	command := "pupil check " + system.Quote(location.Redact(c.Pictures)) + taskFlag(" %s", r)
	if c.Labels != "" {
		command += " --labels " + system.Quote(location.Redact(c.Labels))
	}
	if c.Columns.Label != "" {
		command += " --label-columns " + system.Quote(c.Columns.Image+","+c.Columns.Label)
	}
	if c.Columns.Encoding != "" {
		command += " --label-encoding " + system.Quote(c.Columns.Encoding)
	}
	if c.Assume != "" {
		command += " --assume " + system.Quote(c.Assume)
	}
	if c.Unlabelled != "" {
		command += " --unlabelled " + system.Quote(location.Redact(c.Unlabelled))
	}
	if npy.Named(c.Teacher) {
		command += " --model " + system.Quote(location.Redact(c.Teacher))
	} else if i := slices.IndexFunc(r.Trials, func(t plan.Trial) bool { return t.Chosen }); i > 0 && tasks.Traits(r.Task).Raced { // the first is the command's default
		command += " --model hf://" + r.Trials[i].Teacher
	}
	return command + " --html report.html"
}

// taskFlag puts the flag that selects a job's task into a format. It is empty for the default task.
func taskFlag(format string, r *plan.Result) string {
	if r.Task == "" {
		return ""
	}
	return fmt.Sprintf(format, "--task "+r.Task)
}

// printLabels says how the training images are labelled, and what accuracies will be measured with.
func printLabels(w io.Writer, r *plan.Result) {
	traits := tasks.Traits(r.Task)
	if traits.TrainingPhrase != nil {
		traits.Phrase = traits.TrainingPhrase
	}
	labels := traits.Describe(r.Classes) + taskFlag(" (%s)", r)
	switch {
	case traits.Detected && r.Unlabelled == r.Train:
		fmt.Fprintf(w, "without annotations, for %s", count(len(r.Classes), traits.Noun)+taskFlag(" (%s)", r))
		printMeasure(w, r)
	case traits.Dense:
		fmt.Fprintf(w, "%d of them %s", r.Train-r.Unlabelled, labels)
		printMeasure(w, r)
		fmt.Fprintf(w, "\ncheck in %s that the annotations were read as you meant them", r.Sheet)
	case len(r.Classes) > 0 || !traits.ByClass:
		fmt.Fprint(w, labels)
		printMeasure(w, r)
	case r.HeldOut > 0:
		fmt.Fprintf(w, "without labels; %d held out for validation", r.HeldOut)
	default:
		fmt.Fprint(w, "without labels")
	}
}

// printMeasure says what accuracies will be measured with.
func printMeasure(w io.Writer, r *plan.Result) {
	switch {
	case r.Refit:
		fmt.Fprintf(w, "; %d held out for validation, and learned in the last steps", r.HeldOut)
	case r.Validation > 0:
		fmt.Fprintf(w, "; %d held out for validation, and %d for testing", r.Validation, r.HeldOut)
	case r.HeldOut > 0:
		fmt.Fprintf(w, "; %d held out for validation", r.HeldOut)
	case detected(r) && r.HeldOutUnlabelled > 0:
		fmt.Fprintf(w, "; %d more are held out to compare the student with its teacher", r.HeldOutUnlabelled)
	case detected(r):
		fmt.Fprint(w, "; none are held out, so accuracy will not be measured")
	case r.Look != nil && r.Unlabelled == r.Train:
		fmt.Fprint(w, "\naccuracy cannot be measured without labels, and agreement with the teacher is not accuracy; to measure it, label 50 random images")
	case r.OnlyExamples:
		fmt.Fprint(w, "\naccuracy cannot be measured while only some classes have labels; to measure it, label 50 random images")
	case r.Assisted:
		fmt.Fprint(w, "; none are held out, and accepted guesses cannot measure a student, so use the studio's test set")
	case r.Look != nil:
		fmt.Fprint(w, "; no labels are held out, so accuracy is estimated by cross-validation")
		if r.HeldOutUnlabelled > 0 {
			fmt.Fprintf(w, ", and by agreement with the teacher on %d more unlabelled images", r.HeldOutUnlabelled)
		}
	case len(r.Classes) > 1 || tasks.Traits(r.Task).LeastToHoldOut > 0:
		fmt.Fprint(w, "; none are held out, so accuracy will not be measured")
	}
	if r.Copies > 0 {
		fmt.Fprintf(w, "\nleft out of the scores: %s with a copy among the learned images", count(r.Copies, "held-out image"))
	}
	switch {
	case r.Leaked > 0 && r.HeldOut-r.Leaked >= grouping.LeastMeasured:
		fmt.Fprintf(w, "\n%s of the same scenes as some in training", count(r.Leaked, "held-out image")+plural.Word(r.Leaked, " is", " are"))
	case r.InSeries && r.Leaked > 0:
		fmt.Fprintf(w, "\nthe images come in series, and the series of at least %s also appear in training: expect lower accuracy on new scenes", count(r.Leaked, "held-out image"))
	case r.Leaked > 0:
		fmt.Fprintf(w, "\nat least %s the same scene among the training images, which inflates the score; pupil check lists them",
			count(r.Leaked, "held-out image")+plural.Word(r.Leaked, " has", " have"))
	case r.InSeries && r.HeldOut > 0:
		fmt.Fprint(w, "\nthe images come in series, so whole series are held out: expect lower accuracy on new scenes than on images like these")
	case r.InSeries && r.Look == nil:
		fmt.Fprint(w, "\nthe images come in series; to measure accuracy, take some at another place or time, and put them in a test folder next to train")
	}
}

// detected reports whether a detector has labelled the images.
func detected(r *plan.Result) bool { return r.Look != nil && tasks.Traits(r.Task).Detected }

// printLook says how the teacher sorts the unlabelled images.
func printLook(w io.Writer, r *plan.Result) {
	const most = 12 // classes that are named
	if r.Look == nil || r.Unlabelled == 0 || len(r.Look.Classes) == 0 {
		return
	}
	classes := slices.Clone(r.Look.Classes)
	slices.SortStableFunc(classes, func(a, b wire.ClassCount) int { return b.Images - a.Images })
	var parts []string
	for _, c := range classes[:min(most, len(classes))] {
		parts = append(parts, fmt.Sprintf("%s %d", plain.Text(c.Class), c.Images))
	}
	if len(classes) > most {
		parts = append(parts, count(len(classes)-most, "more class"))
	}
	if r.Look.Strays > 0 {
		parts = append(parts, fmt.Sprintf("none of these %d", r.Look.Strays))
	}
	sorted := count(r.Unlabelled, "unlabelled image")
	if r.Look.Seen < r.Look.Images || detected(r) && r.Look.Seen < r.Unlabelled { // a cluster's detector is given only a sample
		sorted = "a sample of the " + sorted
	}
	sheet := r.Sheet
	if detected(r) {
		sheet, sorted = r.Caught, sorted+"; the images with each class are"
	}
	fmt.Fprintf(w, "\nthe teacher labelled %s: %s", sorted, strings.Join(parts, ", "))
	if sheet != "" {
		fmt.Fprintf(w, "\ncheck the samples in %s: the student will learn the teacher's mistakes too", sheet)
	}
}

// printMade says what was made. where names the machines that its time is estimated for.
func printMade(w io.Writer, r *plan.Result, c plan.Config, where string) {
	printLeftOut(w, r)
	printFindings(w, r, c)
	printPlan(w, r, where)
	fmt.Fprint(w, expectation(r, c), forecasts(r.Forecasts))
}

func printLeftOut(w io.Writer, r *plan.Result) {
	const most = 10 // images that are left out and named
	for _, l := range r.LeftOut[:min(most, len(r.LeftOut))] {
		fmt.Fprintf(w, "left out: %s\n", plain.Short(l.Picture+": "+l.Reason))
	}
	if n := len(r.LeftOut); n > most {
		fmt.Fprintf(w, "left out: %s; --json lists them all\n", count(n-most, "more image"))
	}
}

// printPlan says what was read, and what will be trained on it.
func printPlan(w io.Writer, r *plan.Result, where string) {
	printChanges(w, r.Update)
	fmt.Fprintf(w, "%s for training, ", count(r.Train, "image"))
	printLabels(w, r)
	for _, s := range r.Sites {
		fmt.Fprintf(w, "\nfrom %s: %d of the images for training, and %d of those held out", plain.Text(s.Name), s.Train, s.HeldOut)
	}
	printLook(w, r)
	taught := ""
	if r.Teacher != "" {
		taught = ", taught by " + networkName(r.Teacher, "your ONNX network")
	}
	if r.Views > 0 {
		taught += fmt.Sprintf(" on %d views of each image", r.Views)
	}
	if r.Matters != 0 {
		fmt.Fprintf(w, "\ntraining preserves the images' %s", r.Matters.List())
	}
	fmt.Fprintf(w, "\n%s at %d x %d pixels%s, %g %s: about %s %s\n", networkName(r.Architecture, "the student"), r.Size, r.Size, taught, r.Epochs,
		plural.Word(r.Epochs, "epoch", "epochs"), count(int(math.Ceil(r.Minutes)), "minute"), where)
}

// networkName returns an architecture's name, or other words for the architecture onnx, which says nothing about the layers.
func networkName(architecture, other string) string {
	if architecture == arch.ONNX {
		return other
	}
	return architecture
}
