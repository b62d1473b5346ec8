package deadline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"regexp"

	"pupil/internal/base/disk"
	"pupil/internal/job"
)

// Announce tells of a change of length.
func Announce(from, to int) string {
	return fmt.Sprintf("at the current speed, the time is enough for %d steps instead of %d", to, from)
}

// section matches the key retime with its lines.
var section = regexp.MustCompile(`(?m)^retime:.*\n?([ \t]+\S.*\n?)*`)

// Record puts the section retime at the end of a job file, in place of an earlier one. All else stays as it is.
func Record(file string, r job.Retime) error {
	const heading = "retime: # the length was changed during the run, to end on time; remove this section if you change steps or epochs\n"
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if data = section.ReplaceAll(data, nil); len(data) > 0 && !bytes.HasSuffix(data, []byte("\n")) {
		data = append(data, '\n')
	}
	after, _ := json.Marshal(r.After) // integers always marshal, and JSON is YAML
	steps, _ := json.Marshal(r.Steps)
	return disk.Write(file, 0o644, disk.Bytes(fmt.Appendf(data, "%s  after: %s\n  steps: %s\n", heading, after, steps)))
}
