package evaluate

import (
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/net/nn"
)

// TestMovedRun: a run whose images and teacher are not where its record says is opened with a job file that says where they are, if these are the images
// that it was trained on.
func TestMovedRun(t *testing.T) {
	const file = "../../deploy/examples/fashion.yaml"
	open := func(jobFile, dataset string) error {
		t.Helper()
		spec, err := job.Load(file, nil)
		if err != nil {
			t.Fatal(err)
		}
		spec.Dataset.Train, spec.Dataset.Test, spec.Teacher.Model = "file:///gone/train", "file:///gone/test", "file:///gone/teacher"
		_, err = openJob(t.Context(), nil, spec, jobFile, &nn.ModelConfig{Provenance: &nn.Provenance{Dataset: dataset}})
		return err
	}
	if err := open("", ""); err == nil || !strings.Contains(err.Error(), "--job JOB.yaml") {
		t.Errorf("without a job file: error %v", err)
	}
	if err := open(file, ""); err != nil {
		t.Errorf("with the job file: %v", err)
	}
	if err := open(file, "another"); err == nil || !strings.Contains(err.Error(), "does not contain the images") {
		t.Errorf("with other images: error %v", err)
	}
}
