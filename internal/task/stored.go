package task

import (
	"encoding/json"
	"fmt"
)

// Keys of the metadata of a head's file or an exported one, for a Targeted or Dense task.
const (
	NameKey        = "pupil.task"
	LogitsKey      = "pupil.logits"      // their names, as JSON
	CalibrationKey = "pupil.calibration" // as JSON; null: the default
)

// Describe adds to a file's metadata what Predict needs besides the logits.
func Describe(metadata map[string]string, t Checker, names []string, c Calibration) error {
	if err := t.Check(names, c); err != nil {
		return err
	}
	logits, _ := json.Marshal(names) // strings cannot fail
	calibration, err := json.Marshal(c)
	metadata[NameKey], metadata[LogitsKey], metadata[CalibrationKey] = t.Name(), string(logits), string(calibration)
	return err
}

// Described reads what Describe wrote.
func Described(metadata map[string]string, t Checker) (names []string, c Calibration, err error) {
	if err := json.Unmarshal([]byte(metadata[LogitsKey]), &names); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", LogitsKey, err)
	}
	if err := json.Unmarshal([]byte(metadata[CalibrationKey]), &c); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", CalibrationKey, err)
	}
	return names, c, t.Check(names, c)
}
