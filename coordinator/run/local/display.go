package local

import (
	"cmp"
	"fmt"
	"io"
	"time"

	"pupil/internal/base/pause"
	"pupil/internal/base/progress"
	"pupil/internal/job/wire"
)

// NewDisplay shows a run on w: one live line on a terminal, else plain lines.
func NewDisplay(w io.Writer, terminal bool) Display {
	return &display{Meter: progress.New(w, terminal, "training", "steps")}
}

// line says in words where a job stands.
func line(r wire.Report, rate float64, left time.Duration) string {
	information := ""
	if r.MutualInformation >= 0.0005 { // else it would be 0.000
		information = fmt.Sprintf("  mutual information %.3f", r.MutualInformation)
	}
	end := "ETA " + left.Round(time.Second).String()
	if r.Step == r.Total {
		end = "saving"
	}
	return fmt.Sprintf("step %d of %d  %.0f images/s  loss %.4f%s  %s", r.Step, r.Total, rate, r.Loss, information, end)
}

// Estimate smooths the reported speed.
type Estimate struct {
	perStep float64 // seconds
}

// Add takes a report, and returns the images of a second and the time to the last step.
func (e *Estimate) Add(r wire.Report) (rate float64, left time.Duration) {
	return e.add(r, pause.Ago())
}

// add also takes the time since the last pause. A worker times a step by the wall clock, so a step that spans the pause says nothing of the speed.
func (e *Estimate) add(r wire.Report, sincePause time.Duration) (rate float64, left time.Duration) {
	const memory = 0.9 // of the average
	if since := sincePause.Seconds(); since < r.Seconds {
		r.Seconds = cmp.Or(e.perStep, since)
	}
	if e.perStep == 0 {
		e.perStep = r.Seconds
	}
	e.perStep = memory*e.perStep + (1-memory)*r.Seconds
	if e.perStep > 0 {
		rate = float64(r.Images) / e.perStep
	}
	return rate, time.Duration(float64(r.Total-r.Step) * e.perStep * float64(time.Second))
}

type display struct {
	*progress.Meter
	speed Estimate
}

// Progress has one caller. A log gets a line for each twentieth of the job.
func (d *display) Progress(r wire.Report) {
	rate, left := d.speed.Add(r)
	d.Show(r.Step, r.Total, line(r, rate, left), r.Step == 1 || r.Step == r.Total || r.Step%max(1, r.Total/20) == 0)
}

// detail shows a line that asks nothing of the user. A display with the method Detail gets it there.
func detail(d Display, text string) {
	if own, ok := d.(interface{ Detail(text string) }); ok {
		own.Detail(text)
	} else {
		d.Notice(text)
	}
}
