package newjob

import (
	"fmt"
	"slices"
	"strings"
)

// journal tells the user what planning finds, and keeps what the Result repeats.
type journal struct {
	notice  func(text string) // for what the user should know
	explain func(text string) // for why something was chosen, which asks nothing of the user

	warnings []string
	fallback string
	leftOut  []LeftOut
}

func newJournal(c Config) *journal {
	j := &journal{notice: c.Notice, explain: c.Detail, warnings: []string{}, leftOut: []LeftOut{}}
	if j.explain == nil {
		j.explain = j.notice
	}
	return j
}

// warn reports something that the user may want to look into, once.
func (j *journal) warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if slices.Contains(j.warnings, text) {
		return
	}
	j.warnings = append(j.warnings, text)
	j.notice("warning: " + text)
}

// fallBack warns that the job has to do without a default model.
func (j *journal) fallBack(format string, args ...any) {
	j.fallback = fmt.Sprintf(format, args...)
	j.warn("%s", j.fallback)
}

func (j *journal) leaveOut(image, reason string) {
	j.leftOut = append(j.leftOut, LeftOut{image, reason})
}

// some lists the first of many names.
func some(names []string) string {
	const most = 8
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}
