package deadline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"

	"pupil/internal/base/disk"
	"pupil/internal/job"
)

// Announce tells of a change of length.
func Announce(from, to int) string {
	return fmt.Sprintf("at the current speed, the time is enough for %d steps instead of %d", to, from)
}

// Record replaces the last section of a job file that the planner has made.
func Record(file string, r job.Retime) error {
	const heading = "retime: # the length was changed during the run, to end on time; remove this section if you change steps or epochs\n"
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	data, _, _ = bytes.Cut(data, []byte(heading))
	after, _ := json.Marshal(r.After) // integers always marshal, and JSON is YAML
	steps, _ := json.Marshal(r.Steps)
	return disk.Write(file, 0o644, disk.Bytes(fmt.Appendf(data, "%s  after: %s\n  steps: %s\n", heading, after, steps)))
}
