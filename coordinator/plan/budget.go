package plan

import (
	"cmp"
	"fmt"
	"math"
	"time"
)

// budget alone knows the user's minutes, and each stage asks it for a share. Its clock stands still during downloads and pauses.
type budget struct {
	minutes   float64
	inclusive bool // the minutes cover planning too, and not only the run
	now       func() time.Time
	began     time.Time
	extracted float64 // minutes of the planning in which this machine ran teachers
}

func newBudget(c Config) *budget {
	b := &budget{minutes: c.Minutes, inclusive: c.Inclusive}
	if c.Update != nil {
		b.minutes = cmp.Or(b.minutes, unlimited)
	}
	return b
}

// start sets the clock going.
func (b *budget) start(now func() time.Time) { b.now, b.began = now, now() }

// share returns the minutes of a fraction of the budget.
func (b *budget) share(fraction float64) float64 { return fraction * b.minutes }

// open reports whether the user has set no limit, as an update allows.
func (b *budget) open() bool { return b.minutes == unlimited }

// String returns the budget as its user has given it.
func (b *budget) String() string { return fmt.Sprintf("--minutes %.3g", b.minutes) }

// grown returns the whole minutes of a budget that is larger by some factor, and by a minute at least.
func (b *budget) grown(factor float64) float64 {
	return max(math.Ceil(b.minutes*factor), math.Floor(b.minutes)+1)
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
