package command

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/evaluate/verdict"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/worker/heads"
)

// fitted is the summary that --json prints.
type fitted struct {
	File      string        `json:"file"`
	Student   string        `json:"student"` // digest
	Images    int           `json:"images"`
	Skipped   int           `json:"skipped"`
	Cached    int           `json:"cached"` // images that came from the feature cache
	Loss      float64       `json:"loss"`   // of all images, in nat, with the penalty
	Converged bool          `json:"converged"`
	HeldOut   int           `json:"held_out"`
	Accuracy  *float64      `json:"accuracy"` // of the images held out, by a head fitted to the others; null: none were held out
	Classes   []fittedClass `json:"classes"`

	C       float64  `json:"c"`                 // inverse strength of the penalty
	From    string   `json:"held_out_from"`     // images: the given ones; run: the student's job; "": none were held out
	Seen    *int     `json:"seen"`              // images that the student was trained on; null: not known
	Present *float64 `json:"present"`           // accuracy of the classifier that was there; null: it cannot be compared, or there was none
	New     *float64 `json:"new"`               // that of the new one, by the same images
	Kept    bool     `json:"kept"`              // the classifier that was there is better, and stays
	Why     string   `json:"unknown,omitempty"` // why seen is not known

	Lost      []string `json:"lost,omitempty"`      // classes that only the previous classifier has
	Predicted int      `json:"predicted,omitempty"` // images that were not scored, because their labels are a model's answers

	Novelty bool `json:"novelty"` // the head marks images of something else

	margin float64 // of Accuracy
}

// fittedClass is a class of the head.
type fittedClass struct {
	Name    string `json:"name"`
	Images  int    `json:"images"`
	HeldOut int    `json:"held_out"`
	Right   int    `json:"right"` // of those held out
}

// headSummary is what fit-head reports. published says that no run has trained the model, so that the user's images are new to it.
type headSummary interface {
	print(w io.Writer, published bool) error
}

func summarise(f *heads.Fitted) headSummary {
	features, classes := f.Features, f.Names
	if !f.Task.Traits().ByClass {
		var score *task.Score
		if f.Score.Images > 0 {
			score = &f.Score
		}
		return &fittedTargets{
			File: f.File, Student: f.Head.Student, Task: f.Task.Name(), Images: len(features.Labels), Skipped: f.Skipped, Cached: features.Cached,
			Score: score, Seen: f.Seen, Predicted: f.Predicted, Present: f.Present, New: f.New, Kept: f.Kept, Lost: f.Lost,
		}
	}
	s := &fitted{
		File: f.File, Student: f.Head.Student, Skipped: f.Skipped, Kept: f.Kept, Lost: f.Lost, Predicted: f.Predicted,
		Images: len(features.Labels), Cached: features.Cached, Loss: f.Loss, Converged: f.Converged, C: f.C, From: f.From, Seen: f.Seen,
		HeldOut: len(f.Held.Labels), Classes: make([]fittedClass, len(classes)), Novelty: f.Head.Detector != nil, margin: f.Score.Margin,
	}
	for i, name := range classes {
		s.Classes[i].Name = name
	}
	for _, label := range features.Labels {
		s.Classes[label].Images++
	}
	right := 0
	for i, label := range f.Held.Labels {
		c := &s.Classes[label]
		c.HeldOut++
		if f.Guesses[i].Class == c.Name {
			c.Right++
			right++
		}
	}
	if s.HeldOut > 0 {
		share := float64(right) / float64(s.HeldOut)
		s.Accuracy = &share
	}
	if f.Rival != nil {
		s.Present, s.New = &f.Rival.Present, &f.Rival.New
	}
	if f.Why != nil {
		s.Why = f.Why.Error()
	}
	return s
}

func (s *fitted) print(w io.Writer, published bool) error {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(t, "class\timages\theld out\tright\n")
	for _, c := range s.Classes {
		share := ""
		if c.HeldOut > 0 {
			share = fmt.Sprintf("%.1f%%", 100*float64(c.Right)/float64(c.HeldOut))
		}
		fmt.Fprintf(t, "%s\t%d\t%d\t%s\n", verdict.Plain(c.Name), c.Images, c.HeldOut, share)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	_, err := io.WriteString(w, strings.Join(s.sentences(published), "\n")+"\n")
	return err
}

// sentences say how good the classifier is, how far that can be trusted, and what was saved.
func (s *fitted) sentences(published bool) (out []string) {
	add := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	if s.Accuracy != nil {
		from, then := " held out", "then fitted"
		if s.From == heads.HeldFromRun {
			from, then = " held out by the student's run", "fitted"
		}
		add("accuracy %.1f%% of %s%s, ± %s; %s to all %d", 100**s.Accuracy, plural.Count(s.HeldOut, "image"), from,
			plural.Count(verdict.Points(s.margin), "point"), then, s.Images)
		var missed []string
		for _, c := range s.Classes {
			if c.Images > 0 && c.HeldOut == 0 {
				missed = append(missed, verdict.Plain(c.Name))
			}
		}
		if missed != nil {
			add("the accuracy leaves out classes without held-out images: %.200s", strings.Join(missed, ", "))
		}
	}
	switch {
	case s.Seen == nil && s.Accuracy != nil && !published:
		add("%s. If it was trained on these, expect lower accuracy on new images.", s.Why)
	case s.Seen != nil && *s.Seen > 0:
		add("the student was trained on %d of the images, so those cannot measure its accuracy on new ones", *s.Seen)
	}
	inference.SayExcluded(func(line string) { add("%s", line) }, nil, model.Excluded{Predicted: s.Predicted}, s.HeldOut)
	if len(s.Classes) == 1 {
		add("with one class, the head only marks images that are unlike these as \"none of these\", and about 5%% of ordinary ones too. " +
			"It misses many small defects: try it on some, and train with a class for them once you have a few")
	} else if s.Accuracy == nil {
		add("the accuracy on new images is unknown, since none were held out")
	}
	if !s.Novelty {
		add("the head cannot tell images of something else (\"none of these\"): that takes %d different images", novelty.LeastImages)
	}
	if !s.Converged {
		add("the fit did not converge; raise --iterations")
	}
	if s.Kept {
		add("kept the existing classifier, which is better: %.1f%% against %.1f%% on the same images; use --replace to overwrite it", 100**s.Present, 100**s.New)
		return out
	}
	if s.Present != nil {
		add("on the same images, the previous classifier reached %.1f%% and this one reaches %.1f%%", 100**s.Present, 100**s.New)
	}
	add("%s: %s%s", s.File, plural.Count(len(s.Classes), "class"), skippedText(s.Skipped))
	return out
}

// fittedTargets is the summary that --json prints for tags or a number.
type fittedTargets struct {
	File    string      `json:"file"`
	Student string      `json:"student"` // digest
	Task    string      `json:"task"`
	Images  int         `json:"images"`
	Skipped int         `json:"skipped"`
	Cached  int         `json:"cached"`
	Score   *task.Score `json:"score"`   // by cross-validation, on the images that are new to the student; null: there are none
	Seen    *int        `json:"seen"`    // images that the student was trained on; null: not known
	Present *task.Score `json:"present"` // of the classifier that was there; null: it cannot be compared, or there was none
	New     *task.Score `json:"new"`     // of the new one, on the same images
	Kept    bool        `json:"kept"`    // the classifier that was there is better, and stays

	Lost      []string `json:"lost,omitempty"`      // tags that only the previous classifier has
	Predicted int      `json:"predicted,omitempty"` // images that were not scored, because their labels are a model's answers
}

func (s *fittedTargets) print(w io.Writer, published bool) error {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, plain.Text(fmt.Sprintf(format, args...))) }
	if s.Score != nil {
		add("cross-validated %s", s.Score.Text)
		for _, note := range s.Score.Notes {
			add("%s", note)
		}
	} else {
		add("the score on new images is unknown; to measure it, label new ones")
	}
	inference.SayExcluded(func(line string) { add("%s", line) }, nil, model.Excluded{Predicted: s.Predicted}, 0)
	switch {
	case s.Seen == nil && s.Score != nil && !published:
		add("if the student was trained on these images, expect worse results on new ones")
	case s.Seen != nil && *s.Seen > 0:
		add("the student was trained on %d of the images, so those cannot measure the head", *s.Seen)
	}
	if s.Present != nil {
		add("on %s new to both, the existing classifier reaches %s and this one %s", plural.Count(s.New.Images, "image"), s.Present.Figure, s.New.Figure)
	}
	if s.Kept {
		add("kept the existing classifier, which is better; use --replace to overwrite it")
	} else {
		add("%s: task %s, fitted to %s%s", s.File, s.Task, plural.Count(s.Images, "image"), skippedText(s.Skipped))
	}
	_, err := io.WriteString(w, strings.Join(lines, "\n")+"\n")
	return err
}
