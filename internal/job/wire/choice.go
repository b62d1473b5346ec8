package wire

import (
	"cmp"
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
	Models  []Offer `json:"models"`             // in the order of job.BestValues
	Images  int     `json:"images"`             // held-out ones, which measure the models
	AtSites bool    `json:"at_sites,omitempty"` // these are from the job's sites, and not from home
	Int8    bool    `json:"int8,omitempty"`     // the teacher is stored and runs in int8
	Chosen  string  `json:"chosen"`             // the model that evaluate.best chooses, or would choose
	Reason  string  `json:"reason"`             // why
	Folder  string  `json:"folder,omitempty"`   // of the chosen model; "": it was not written
	Goal    *Goal   `json:"goal,omitempty"`     // nil without evaluate.min_accuracy

	CardKept bool `json:"card_kept,omitempty"` // the Folder has the user's own README.md, which has stayed
}

// Goal is the accuracy that the chosen model should have on new images, or the mean recall if that leads.
type Goal struct {
	Accuracy float64 `json:"accuracy"`
	Needed   float64 `json:"needed"` // on the held-out images, to leave room for chance; above 1 if they are too few
	Missed   bool    `json:"missed"`
}

// Missed reports whether the chosen model falls short of its goal. The choice may be nil.
func (c *Choice) Missed() bool { return c != nil && c.Goal != nil && c.Goal.Missed }

func (g Goal) text() string {
	switch asked := fmt.Sprintf("--min-accuracy %g", g.Accuracy); {
	case g.Needed > 1:
		return fmt.Sprintf("The held-out images are too few to show %s, even if all were right. Add images, or hold out more with --hold-out.\n", asked)
	case g.Missed:
		return fmt.Sprintf("It misses %s, which takes %.1f%% on the held-out images, to leave room for chance. More images help most.\n", asked, 100*g.Needed)
	default:
		return fmt.Sprintf("%s takes %.1f%% on the held-out images, to leave room for chance.\n", asked, 100*g.Needed)
	}
}

// Offer is one of those models. Its costs are those of the form in which it is delivered.
type Offer struct {
	Model      string   `json:"model"`                 // a value of evaluate.best other than job.BestAuto
	Accuracy   *float64 `json:"accuracy,omitempty"`    // nil: the held-out images have no classes
	Agreement  *float64 `json:"agreement,omitempty"`   // with the teacher, if they have no labels
	AsStudent  *float64 `json:"as_student,omitempty"`  // of a faster form of the student: how often it gives the student's answer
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

// Cost returns the offer's size and its mean time.
func (o Offer) Cost() Cost { return Cost{Megabytes: o.Megabytes, Milliseconds: o.Milliseconds} }

// Table has a line for each model.
func (c *Choice) Table() string {
	var out strings.Builder
	for _, o := range c.Models {
		fmt.Fprintf(&out, "%-7s  %s  %5.1f MB  %5.1f ms per image", o.Model, o.score(), o.Megabytes, o.Milliseconds)
		if o.Model == job.BestCascade {
			fmt.Fprintf(&out, " on average, and %.1f for the %.0f%% that go to the teacher", o.Worst, 100*o.TeacherShare)
		} else if o.Worst > 0 {
			fmt.Fprintf(&out, " on average, and %.1f for the %.0f%% that go on to the student", o.Worst, 100*o.StudentShare)
		}
		if o.FamiliarShare != nil {
			fmt.Fprintf(&out, " from new series; from learned ones %.0f%% do", 100**o.FamiliarShare)
		}
		out.WriteString("\n")
	}
	return out.String()
}

// Share returns the figure that the table has for a model, if that is a share of the held-out images, and what it measures.
func (o Offer) Share() (share *float64, measure string) {
	switch {
	case o.MeanRecall != nil:
		return o.MeanRecall, "mean recall"
	case o.Accuracy != nil:
		return o.Accuracy, "right"
	case o.Agreement != nil:
		return o.Agreement, "as the teacher"
	}
	return o.AsStudent, "as the student"
}

func (o Offer) score() string {
	if share, measure := o.Share(); share != nil {
		return fmt.Sprintf("%5.1f%% %s", 100**share, measure)
	}
	return cmp.Or(o.Figure, "not measured")
}

// Text is the table with the outcome, and the commands that get the other models. run is the run's folder, as a shell takes it. A nil choice has no text.
func (c *Choice) Text(run string) string {
	if c == nil {
		return ""
	}
	text := ""
	if len(c.Models) > 1 {
		text = "Models to choose from, on one core"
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
	} else if c.Folder != "" && (c.Chosen == job.BestQuicker || c.Chosen == job.BestInt8) {
		text += fmt.Sprintf("%s is the %s model: %s.\n", c.Folder, c.Chosen, c.Reason)
	} else if c.Folder != "" {
		text += fmt.Sprintf("%s is the %s: %s.\n", c.Folder, c.Chosen, c.Reason)
	}
	if c.CardKept {
		text += fmt.Sprintf("warning: the README.md there is your own, so it stays and may be out of date; pupil inspect %s --card prints the new card.\n", run)
	}
	if c.Goal != nil {
		text += c.Goal.text()
	}
	if o := c.Offer(c.Chosen); c.Folder != "" && o != nil && o.Model == job.BestCascade && o.TeacherShare == 0 {
		text += "warning: this cascade never asks its teacher, so it is no better than its student; --teacher-share 0.2 would make it ask.\n"
	}
	for _, o := range c.Models {
		if o.Model != job.BestStudent && o.Model != job.BestQuick && o.Model != job.BestInt8 && (c.Folder == "" || o.Model != c.Chosen) {
			text += fmt.Sprintf("To get the %s:  pupil eval %s --best=%s\n", strings.Replace(o.Model, job.BestQuicker, "quicker model", 1), run, o.Model)
		}
	}
	return text
}
