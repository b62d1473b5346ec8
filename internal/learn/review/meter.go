package review

import "sync"

// The shares that its stages have of the time of a search for copies, roughly.
const (
	spectraShare    = 0.05
	turnedShare     = 0.25
	neighboursShare = 0.6
	editsShare      = 0.1
)

// meter adds up the progress of several threads and stages.
type meter struct {
	report func(done, total int) // may be nil
	images int

	mu    sync.Mutex
	share float64
}

// stage returns the function that takes the progress of a stage, as shares of that stage.
func (m *meter) stage(weight float64) func(share float64) {
	return func(share float64) {
		if m.report == nil {
			return
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.share += weight * share
		m.report(min(m.images, int(m.share*float64(m.images))), m.images)
	}
}

// finish makes up for the stages that had nothing to do.
func (m *meter) finish() { m.stage(1)(1) }
