// Package inference opens the models, predictors, galleries and images that a user names, and runs the images through the models. The worker's commands
// share it. Errors that the user can mend are marked by package usage.
package inference

import (
	"fmt"
	"io"

	"pupil/internal/base/progress"
)

// Console is a command's connection to its user.
type Console struct {
	In       io.Reader
	Out, Err io.Writer                               // for results, and for everything else
	Meter    func(what, unit string) *progress.Meter // shows progress on Err
}

// Say writes a line to Err.
func (c Console) Say(line string) { fmt.Fprintln(c.Err, line) }

// Report hands a result to the program that has started this one, if that reads Err.
func (c Console) Report(name string, value any) {
	if parent, ok := c.Err.(interface{ Report(name string, value any) }); ok {
		parent.Report(name, value)
	}
}

// Note writes each note to Err, marked as one.
func (c Console) Note(notes ...string) {
	for _, note := range notes {
		progress.Note(c.Err, note)
	}
}

// Remarks collects the parts of a summary.
type Remarks []string

// Add appends a remark about so many things, unless there are none.
func (r *Remarks) Add(count int, format string, args ...any) {
	if count > 0 {
		*r = append(*r, fmt.Sprintf(format, args...))
	}
}
