package newjob

import (
	"time"

	"pupil/coordinator/wire"
	"pupil/internal/learn/feature"
)

// probeShare is the share of an inclusive budget for each timing of the steps, of which there are usually two.
const probeShare = 0.01

// budget keeps the user's minutes. Its clock stands still during downloads and pauses.
type budget struct {
	minutes   float64
	inclusive bool // the minutes cover planning too, and not only the run
	now       func() time.Time
	began     time.Time
	extracted float64 // minutes of the planning in which this machine ran teachers
}

func newBudget(c Config, now func() time.Time) *budget {
	return &budget{minutes: c.Minutes, inclusive: c.Inclusive, now: now, began: now()}
}

// spent returns the minutes that planning has taken.
func (b *budget) spent() float64 { return b.now().Sub(b.began).Minutes() }

// remaining returns the minutes that are left of an inclusive budget.
func (b *budget) remaining() float64 { return b.minutes - b.spent() }

// end returns when an inclusive budget is over.
func (b *budget) end() time.Time { return b.began.Add(time.Duration(b.minutes * float64(time.Minute))) }

// pause stops the clock until resume is called.
func (b *budget) pause() (resume func()) {
	paused := b.now()
	return func() { b.began = b.began.Add(b.now().Sub(paused)) }
}

// allowance is the time that a teacher may take.
type allowance struct {
	minutes float64
	speedup float64 // of the machines that run the teacher, over this one
}

// afford says how many of some images a teacher has time for, and how many minutes all of them would take. pace is its minutes per image on this machine.
// Every decision about a teacher's time goes through this function.
func (a allowance) afford(pace float64, images int) (affordable int, minutes float64) {
	if minutes = pace * float64(images) / a.speedup; minutes <= max(a.minutes, 0) {
		return images, minutes
	}
	return int(max(a.minutes, 0)*a.speedup/pace + 1e-9), minutes // an exact fit survives the rounding
}

// covers reports whether a teacher has time for all of some images.
func (a allowance) covers(pace float64, images int) bool {
	affordable, _ := a.afford(pace, images)
	return affordable == images
}

// pace is the minutes that a teacher took for an image. It is 0 if too many features came from the cache to tell.
func pace(look *wire.Look) float64 {
	if computed := look.Seen - look.Cached; computed > look.Cached/10 {
		return look.Seconds / 60 / float64(computed)
	}
	return 0
}

// bestPace is the pace of the default teacher on so many fast cores, for images with a shorter side of so many pixels.
func bestPace(side, cores int) float64 {
	const size, patch, seconds = 224, 14, 0.03 // DINOv2 in int8 on one core
	scale := float64(feature.InputSize(size, patch, side)) / size
	return seconds / 60 * scale * scale / float64(cores)
}
