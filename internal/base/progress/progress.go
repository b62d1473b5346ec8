// Package progress shows how far long work has come: as a bar on a terminal, and as occasional lines in a log.
package progress

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"pupil/internal/base/pause"
	"pupil/internal/base/plain"
)

// Pace spaces the lines of a log: 10 seconds apart at first, and up to 2 minutes as the work goes on. The zero value starts at the first call.
type Pace struct{ began, last time.Time }

// Due reports whether it is time for a line, and if so counts one.
func (p *Pace) Due() bool {
	now := pause.Now()
	if p.began.IsZero() {
		p.began, p.last = now, now
	}
	if now.Sub(p.last) < min(max(p.last.Sub(p.began)/2, 10*time.Second), 2*time.Minute) {
		return false
	}
	p.last = now
	return true
}

// Meter shows one piece of work. It is safe for concurrent use.
type Meter struct {
	out        io.Writer
	terminal   bool
	what, unit string
	text       atomic.Value // beside the bar; mpb reads it while mu is held

	mu     sync.Mutex
	pace   Pace
	first  int           // how much was done at the first report
	bars   *mpb.Progress // nil: no bar is shown
	bar    *mpb.Bar
	closed bool
}

// New returns a meter for work such as "packing", counted in a unit such as "images". It shows nothing before the first report.
func New(w io.Writer, terminal bool, what, unit string) *Meter {
	return &Meter{out: w, terminal: terminal, what: what, unit: unit}
}

// Amount is a count such as "3 of 8 images". A total of 0 is not known. Many kB are shown as MB.
func Amount(done, total int, unit string) string {
	if unit == "kB" && max(done, total) >= 10_000 {
		done, total, unit = done/1000, total/1000, "MB"
	}
	if total <= 0 {
		return fmt.Sprintf("%d %s", done, unit)
	}
	return fmt.Sprintf("%d of %d %s", done, total, unit)
}

// Set reports how much is done.
func (m *Meter) Set(done, total int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	text := m.what + ": " + Amount(done, total, m.unit)
	if m.pace.began.IsZero() {
		m.first = done
	} else if m.first < done && done < total {
		left := float64(pause.Now().Sub(m.pace.began)) * float64(total-done) / float64(done-m.first)
		text += "  ETA " + time.Duration(left).Round(time.Second).String()
	}
	m.show(done, total, text, false)
}

// Show is Set with the caller's own text. A milestone is always logged.
func (m *Meter) Show(done, total int, text string, milestone bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.show(done, total, text, milestone)
}

func (m *Meter) show(done, total int, text string, milestone bool) {
	gauge, forwarded := m.out.(gauge)
	switch due := m.pace.Due(); {
	case m.closed:
	case forwarded:
		gauge.Gauge(done, total, text, due || milestone)
	case m.terminal:
		m.text.Store(text)
		if m.bars == nil {
			m.bars = mpb.New(mpb.WithOutput(m.out), mpb.WithWidth(40), mpb.WithAutoRefresh())
			m.bar = m.bars.AddBar(0, mpb.AppendDecorators(decor.Any(func(decor.Statistics) string { return m.text.Load().(string) })))
		}
		m.bar.SetTotal(int64(max(total, 0)), false)
		m.bar.SetCurrent(int64(done))
	case due || milestone:
		m.pace.last = pause.Now()
		fmt.Fprintln(m.out, text)
	}
}

// gauge is a writer for a program that draws the bar itself. logged says whether a log would get this line.
type gauge interface {
	Gauge(done, total int, text string, logged bool)
}

// Notice writes a line, above the bar if there is one.
func (m *Meter) Notice(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	text = strings.TrimSuffix(text, "\n")
	if m.terminal {
		text = plain.Line(text)
	}
	if m.bars != nil {
		fmt.Fprintln(m.bars, text)
	} else {
		fmt.Fprintln(m.out, text)
	}
}

// Note writes a note, as the function does, above the bar if there is one.
func (m *Meter) Note(text string) {
	if n, ok := m.out.(noter); ok {
		n.Note(text)
	} else {
		m.Notice(notePrefix + text)
	}
}

// noter is a writer that takes notes apart from other text, because a program reads them.
type noter interface{ Note(text string) }

const notePrefix = "note: "

// Note tells the user of something that is no error, but may need attention.
func Note(w io.Writer, text string) {
	if n, ok := w.(noter); ok {
		n.Note(text)
	} else {
		fmt.Fprintln(w, notePrefix+text)
	}
}

// Close removes the bar. Later reports are ignored, but notices are still written.
func (m *Meter) Close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.bars != nil {
		m.bar.Abort(true)
		m.bars.Wait()
	}
	m.bars, m.closed = nil, true
}
