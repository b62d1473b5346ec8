package carry

import "pupil/internal/base/system"

// processorTime reports how much of it this process takes.
type processorTime struct{ before float64 }

// lap is the time since the last call, in seconds, of all processors together.
func (s *processorTime) lap() float64 {
	now := system.ProcessorSeconds()
	took := now - s.before
	s.before = now
	return took
}
