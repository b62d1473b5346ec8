package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/mattn/go-runewidth"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/local"
	"pupil/internal/base/disk"
	"pupil/internal/base/progress"
	"pupil/internal/cli/config"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
)

// logFile is in the folder of train or update. It has what they print with --verbose, apart from the progress.
const logFile = "train.log"

// console shows what the user of train or update needs to know, and keeps the details for the log.
type console struct {
	messages io.Writer
	verbose  bool
	folder   string

	mu     sync.Mutex
	log    bytes.Buffer // not yet saved
	hidden []string     // details that have been neither shown nor saved
}

// note adds a line to the log.
func (c *console) note(line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fmt.Fprintln(&c.log, strings.TrimSuffix(line, "\n"))
}

// notice shows a line.
func (c *console) notice(line string) {
	c.note(line)
	fmt.Fprint(c.messages, wrapped(c.messages, line+"\n"))
}

// detail shows a line only with --verbose.
func (c *console) detail(line string) {
	if c.verbose {
		c.notice(line)
		return
	}
	c.note(line)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hidden = append(c.hidden, line)
}

// either logs the long form of a text, and writes that or the brief one.
func (c *console) either(w io.Writer, long, brief string) error {
	if c.note(long); c.verbose {
		brief = long
	}
	_, err := io.WriteString(w, wrapped(w, brief))
	return err
}

// makeJob prints the plan. If there is none, it shows the details, which may explain the error.
func (c *console) makeJob(cmd *cobra.Command, job plan.Config, where func(*plan.Result) string) (*plan.Result, error) {
	job.Notice, job.Detail = c.notice, c.detail
	made, err := makeJob(cmd, job)
	if err != nil {
		for _, line := range c.hidden {
			fmt.Fprintln(c.messages, line)
		}
		c.log.Reset()
		return nil, err
	}
	var long strings.Builder
	printMade(&long, made, job, where(made))
	return made, c.either(c.messages, long.String(), briefPlan(made, job, where(made)))
}

// path is that of the log; "": the folder is not on this machine.
func (c *console) path() string {
	if strings.Contains(c.folder, "://") {
		return ""
	}
	return filepath.Join(c.folder, logFile)
}

// asTyped returns the summary with paths that begin with the folder as the user has named it.
func (c *console) asTyped(s evaluate.Summary) *evaluate.Summary {
	typed := func(path string) string {
		if rest, ok := strings.CutPrefix(path, s.Folder+string(filepath.Separator)); ok && s.Folder != "" && c.path() != "" {
			return filepath.Join(c.folder, rest)
		}
		return path
	}
	s.Student = typed(s.Student)
	if s.Verdict != nil {
		v := *s.Verdict
		v.Mistakes, s.Verdict = typed(v.Mistakes), &v
	}
	if s.Choice != nil {
		choice := *s.Choice
		choice.Folder, s.Choice = typed(choice.Folder), &choice
	}
	if c.path() != "" {
		s.Folder = c.folder
	}
	return &s
}

// save appends to the log. A failure is left to the run, which writes to the same folder.
func (c *console) save() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.path() == "" || c.log.Len() == 0 {
		return
	}
	if f, err := disk.OpenFile(c.path(), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644); err == nil {
		_, _ = c.log.WriteTo(f)
		f.Close()
	}
}

// wrapped breaks the lines that are too long for a terminal between words. Indented ones are commands or tables, and stay whole.
func wrapped(w io.Writer, lines string) string {
	f, terminal := config.Terminal(w)
	if !terminal {
		return lines
	}
	width, _, err := term.GetSize(int(f.Fd()))
	if err != nil || width < 40 {
		return lines
	}
	var out strings.Builder
	for line := range strings.Lines(lines) {
		if strings.HasPrefix(line, " ") || runewidth.StringWidth(line) <= width {
			out.WriteString(line)
			continue
		}
		column := 0
		for i, word := range strings.Fields(line) {
			if i > 0 && column+1+runewidth.StringWidth(word) > width {
				out.WriteString("\n ")
				column = 1
			}
			if i > 0 {
				word = " " + word
			}
			out.WriteString(word)
			column += runewidth.StringWidth(word)
		}
		out.WriteString("\n")
	}
	return out.String()
}

// display returns that of a run.
func (c *console) display() local.Display {
	if c.verbose {
		return &consoleDisplay{Display: newDisplay(c.messages), console: c}
	}
	meter := config.Meter(c.messages, "training", "steps")
	return &consoleDisplay{Display: &briefDisplay{Meter: meter}, console: c}
}

// consoleDisplay logs a run's notices, and shows its details only with --verbose.
type consoleDisplay struct {
	local.Display
	console *console
}

func (d *consoleDisplay) Notice(line string) {
	d.console.note(line)
	d.Display.Notice(line)
}

func (d *consoleDisplay) Detail(line string) {
	if d.console.verbose {
		d.Notice(line)
	} else {
		d.console.note(line)
	}
}

// Status shows a stage of the evaluation, which without --verbose takes the place of the progress.
func (d *consoleDisplay) Status(line string) {
	if brief, ok := d.Display.(*briefDisplay); ok {
		d.console.note(line)
		brief.Show(1, 1, line, false)
	} else {
		d.Notice(line)
	}
}

// briefDisplay shows only how far the steps are.
type briefDisplay struct {
	*progress.Meter
	speed local.Estimate
}

func (d *briefDisplay) Progress(r wire.Report) {
	_, left := d.speed.Add(r)
	line := fmt.Sprintf("step %d of %d  ETA %s", r.Step, r.Total, left.Round(time.Second))
	if r.Step == r.Total {
		line = fmt.Sprintf("step %d of %d  saving and measuring the student", r.Step, r.Total)
	}
	d.Show(r.Step, r.Total, line, r.Step == r.Total)
}
