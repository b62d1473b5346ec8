package wire

import (
	"fmt"

	"pupil/internal/base/plural"
)

// Need is the memory that a worker needs at least to train a job, in bytes. The zero value is unknown.
type Need struct {
	Shared int64 `json:"shared"` // whatever its lanes
	Lane   int64 `json:"lane"`   // for each of them: all are in memory at once, because the loss joins them in the middle of a step
}

// Lanes is how many lanes fit into some memory, up to most. All do if the memory is 0, which is unknown.
func (n Need) Lanes(memory int64, most int) int {
	if memory == 0 || n.Lane == 0 {
		return most
	}
	return int(min(max(0, memory-n.Shared)/n.Lane, int64(most)))
}

func (n Need) String() string {
	return plural.Bytes(n.Shared) + " and " + plural.Bytes(n.Lane) + " a lane"
}

func (n Need) validate() error {
	if n.Shared < 0 || n.Lane < 0 {
		return fmt.Errorf("a need of %d bytes and %d a lane", n.Shared, n.Lane)
	}
	return nil
}
