package task

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
)

// Site is how a student does at one of its job's sites, on held-out images from there.
type Site struct {
	Name    string `json:"name"`
	Trained int    `json:"trained"` // images from there that the job has trained on

	Score   *Score   `json:"score,omitempty"`            // on the labelled images; nil: there are none
	Teacher *float64 `json:"teacher_accuracy,omitempty"` // on the same images, for classes

	Compared  int     `json:"compared,omitempty"`  // unlabelled images; 0: there are none
	Agreement float64 `json:"agreement,omitempty"` // the share of them for which the student gives its teacher's answer, which is not accuracy
}

// Sites are those of a job.
type Sites []Site

// Text has a line for each site.
func (all Sites) Text() string {
	var out strings.Builder
	for _, s := range all {
		fmt.Fprintf(&out, "at %s: %s\n", plain.Text(s.Name), s.finding())
	}
	return out.String()
}

// Findings are the same as sentences, for a verdict whose figures are from home.
func (all Sites) Findings() []string {
	findings := []string{"These figures are for images from home."}
	for _, s := range all {
		findings = append(findings, fmt.Sprintf("At %s: %s.", plain.Text(s.Name), s.finding()))
	}
	return findings
}

func (s Site) finding() string {
	const measure = "to measure it, label 50 images from there"
	switch {
	case s.Score != nil:
		text := fmt.Sprintf("%s on %s from there; ± %s", cmp.Or(s.Score.Figure, fmt.Sprintf("%.1f%% right", 100*s.Score.Value)),
			plural.Count(s.Score.Images, "held-out image"), s.Score.MarginText())
		if s.Teacher != nil {
			text += fmt.Sprintf("; the teacher has %.1f%%", 100**s.Teacher)
		}
		return text
	case s.Compared > 0:
		return fmt.Sprintf("agrees with the teacher on %.0f%% of %s from there, which is not accuracy; %s", 100*s.Agreement, plural.Count(s.Compared, "held-out image"), measure)
	case s.Trained > 0:
		return fmt.Sprintf("learned from %s, but not measured, and the figure from home does not apply; %s", plural.Count(s.Trained, "image"), measure)
	}
	return "nothing was learned or measured there, and the figure from home does not apply; " + measure
}

// MarginText is the Margin in the unit of the Figure.
func (s Score) MarginText() string {
	if s.Figure == "" || strings.HasSuffix(s.Figure, "%") {
		return plural.Count(int(math.Ceil(100*s.Margin)), "point")
	}
	return fmt.Sprintf("%.2g", s.Margin)
}
