package wire

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// BestFolder is where a run with evaluate.best keeps the chosen model.
const BestFolder = "best"

// Choice sets the models that a run can deliver side by side.
type Choice struct {
	Models  []Offer `json:"models"`             // the cheapest first
	Images  int     `json:"images"`             // held-out ones, which measure the models
	AtSites bool    `json:"at_sites,omitempty"` // these are from the job's sites, and not from home
	Int8    bool    `json:"int8,omitempty"`     // the teacher is stored and runs in int8
	Chosen  string  `json:"chosen"`             // the model that evaluate.best chooses, or would choose
	Reason  string  `json:"reason"`             // why
	Folder  string  `json:"folder,omitempty"`   // of the chosen model; "": it was not written
}

// Offer is one of those models. Its costs are those of the form in which it is delivered.
type Offer struct {
	Model      string   `json:"model"`                 // a value of evaluate.best other than job.BestAuto
	Accuracy   *float64 `json:"accuracy,omitempty"`    // nil: the held-out images have no classes
	Agreement  *float64 `json:"agreement,omitempty"`   // with the teacher, if they have no labels
	AsStudent  *float64 `json:"as_student,omitempty"`  // of the model with a quick student: how often it gives the student's answer
	MeanRecall *float64 `json:"mean_recall,omitempty"` // beside the accuracy, if the job aims at it
	Figure     string   `json:"figure,omitempty"`      // the score for tags or a number

	Megabytes    float64 `json:"megabytes"`
	Milliseconds float64 `json:"milliseconds"`                 // the mean
	Worst        float64 `json:"worst_milliseconds,omitempty"` // for an image that goes through all stages
	StudentShare float64 `json:"student_share,omitempty"`      // of the held-out images, which a quick student passes on
	TeacherShare float64 `json:"teacher_share,omitempty"`      // of a cascade: of the held-out images

	// FamiliarShare is the teacher's share of the images of series or groups that the student has learned. It is nil if too few of them are held out.
	FamiliarShare *float64 `json:"familiar_teacher_share,omitempty"`
}

// Offer returns a model, or nil if the choice lacks it. The choice may be nil too.
func (c *Choice) Offer(model string) *Offer {
	if c == nil {
		return nil
	}
	if i := slices.IndexFunc(c.Models, func(o Offer) bool { return o.Model == model }); i >= 0 {
		return &c.Models[i]
	}
	return nil
}

// Table has a line for each model.
func (c *Choice) Table() string {
	var out strings.Builder
	for _, o := range c.Models {
		fmt.Fprintf(&out, "%-7s  %s  %5.1f MB  %5.1f ms per image", o.Model, o.score(), o.Megabytes, o.Milliseconds)
		if o.Model == job.BestCascade {
			fmt.Fprintf(&out, " on average, and %.1f for the %.0f%% that go to the teacher", o.Worst, 100*o.TeacherShare)
		} else if o.Model == job.BestQuick {
			fmt.Fprintf(&out, " on average, and %.1f for the %.0f%% that go on to the student", o.Worst, 100*o.StudentShare)
		}
		if o.FamiliarShare != nil {
			fmt.Fprintf(&out, " from new series; from learned ones %.0f%% do", 100**o.FamiliarShare)
		}
		out.WriteString("\n")
	}
	return out.String()
}

func (o Offer) score() string {
	switch {
	case o.MeanRecall != nil:
		return fmt.Sprintf("%5.1f%% mean recall", 100**o.MeanRecall)
	case o.Accuracy != nil:
		return fmt.Sprintf("%5.1f%% right", 100**o.Accuracy)
	case o.Agreement != nil:
		return fmt.Sprintf("%5.1f%% as the teacher", 100**o.Agreement)
	case o.AsStudent != nil:
		return fmt.Sprintf("%5.1f%% as the student", 100**o.AsStudent)
	case o.Figure != "":
		return o.Figure
	}
	return "not measured"
}

// Text is the table with the outcome, and the commands that get the other models. run is the run's folder, as a shell takes it. A nil choice has no text.
func (c *Choice) Text(run string) string {
	if c == nil {
		return ""
	}
	text := ""
	if len(c.Models) > 1 {
		text = "Models to choose from, in float32 on one core"
		if c.Int8 {
			text = "Models to choose from, with the teacher in int8, on one core"
		}
		if c.Images > 0 {
			text += ", on " + plural.Count(c.Images, "held-out image")
		}
		if c.AtSites {
			text += " from the sites"
		}
		text += ":\n" + c.Table()
	}
	if c.Folder != "" && c.Chosen == job.BestQuick {
		text += fmt.Sprintf("%s has the quick student: %s.\n", c.Folder, c.Reason)
	} else if c.Folder != "" {
		text += fmt.Sprintf("%s is the %s: %s.\n", c.Folder, c.Chosen, c.Reason)
	}
	if o := c.Offer(c.Chosen); c.Folder != "" && o != nil && o.Model == job.BestCascade && o.TeacherShare == 0 {
		text += "warning: this cascade never asks its teacher, so it is no better than its student; --teacher-share 0.2 would make it ask.\n"
	}
	for _, o := range c.Models {
		if o.Model != job.BestStudent && o.Model != job.BestQuick && (c.Folder == "" || o.Model != c.Chosen) {
			text += fmt.Sprintf("To get the %s:  pupil eval %s --best=%[1]s\n", o.Model, run)
		}
	}
	return text
}
