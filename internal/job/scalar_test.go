package job_test

import (
	"testing"

	"pupil/internal/job"
)

// TestTextAndNumbersAsWritten: a text may look like a number or a date, and an integer begin with zeros.
func TestTextAndNumbersAsWritten(t *testing.T) {
	for name, want := range map[string]string{"007": "007", "1.10": "1.10", "2026-12-18": "2026-12-18", "true": "true", "0x1F": "0x1F"} {
		file := "\xef\xbb\xbfname: " + name + "\ndataset: { train: 2024 }\nsteps: 010\nseed: 08\nbatch: 0x10\n"
		spec, err := job.Decode([]byte(file), "job.yaml", nil)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if spec.Name != want || spec.Dataset.Train != "2024" || spec.Steps != 10 || spec.Seed != 8 || spec.Batch != 16 {
			t.Errorf("%s: name %q, data %q, steps %v, seed %v, batch %v", name, spec.Name, spec.Dataset.Train, spec.Steps, spec.Seed, spec.Batch)
		}
	}
}
