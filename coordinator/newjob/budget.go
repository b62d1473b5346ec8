package newjob

import (
	"fmt"
	"math"
	"time"

	"pupil/coordinator/recipe"
	"pupil/internal/learn/feature"
)

// The shares of an inclusive budget. The steps get what is left.
const (
	helpfulTeacher = 0.3  // for a teacher of images that all have labels
	neededTeacher  = 0.5  // for one that the student cannot do without
	probeShare     = 0.01 // for each of the probes, of which there are usually two
)

// remaining returns the minutes that are left of an inclusive budget.
func (m *maker) remaining() float64 { return m.Minutes - host.now().Sub(m.began).Minutes() }

// fixedMinutes are those of a job that more machines do not shorten.
func (m *maker) fixedMinutes(w recipe.Requirements) float64 {
	const ending = 0.15 // to start the run, and to evaluate the student
	minutes := ending + w.HeadMinutes()
	if m.Inclusive {
		minutes += host.now().Sub(m.began).Minutes()
	}
	return minutes
}

// teacherOptional reports whether the job may go without its teacher to save time: nobody named one, and all images have labels.
func (m *maker) teacherOptional(w *recipe.Requirements) bool {
	return m.Inclusive && m.Update == nil && m.Teacher == "" && m.Classes == nil && len(m.inputs.unlabelled) == 0 && w.Supervised()
}

// teacherMinutes returns the time for trying teachers and extracting features.
func (m *maker) teacherMinutes(w *recipe.Requirements) float64 {
	switch {
	case m.teacherOptional(w):
		return helpfulTeacher * m.Minutes
	case m.Inclusive:
		return neededTeacher * m.Minutes
	}
	return m.Minutes
}

// forgoTeacher removes an optional teacher that is too slow at a pace of so many minutes per image, and reports whether it did.
func (m *maker) forgoTeacher(w *recipe.Requirements, pace float64) bool {
	const fixed = 0.15 // minutes to load it, try int8, fit its head and evaluate it
	minutes := fixed + pace*float64(w.Pictures.Train+w.Pictures.Held)/m.speedup()
	if !m.teacherOptional(w) || minutes <= m.teacherMinutes(w) {
		return false
	}
	m.Notice(fmt.Sprintf("training on the labels only: a teacher would take %.0f seconds or more, too much of --minutes %.3g; it needs at least --minutes %g",
		60*minutes, m.Minutes, math.Ceil(minutes/helpfulTeacher)))
	w.Teacher, w.Head, w.Int8 = nil, false, false
	return true
}

// bestPace returns the minutes per image that the default teacher takes on fast cores. If even that is too slow, it is not downloaded or tried.
func bestPace(p recipe.Pictures) float64 {
	const size, patch, seconds = 224, 14, 0.03 // DINOv2 in int8 on one core
	scale := float64(feature.InputSize(size, patch, p.Side)) / size
	return seconds / 60 * scale * scale / float64(host.cores)
}

// probeTime returns for how long the training steps are timed.
func (m *maker) probeTime() time.Duration {
	const enough = 10 * time.Second
	if m.Update != nil && m.Minutes == unlimited { // no deadline depends on it
		return 0
	}
	if !m.Inclusive {
		return enough
	}
	return min(enough, time.Duration(probeShare*m.Minutes*float64(time.Minute)))
}

// warnOvertime warns if the run will end well after an inclusive budget.
func (m *maker) warnOvertime() {
	if late := m.result.Minutes - m.remaining(); m.Inclusive && late > m.Minutes/10 {
		m.warn("--minutes %.3g is too short for these images; expect to wait at least %.0f seconds longer", m.Minutes, math.Ceil(60*late))
	}
}
