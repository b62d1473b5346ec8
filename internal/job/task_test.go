package job_test

import (
	"strings"
	"testing"

	"pupil/internal/job"
)

func TestNamingTheDefaultTaskChangesNothing(t *testing.T) {
	const file = "../../deploy/examples/fashion.yaml"
	want, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, override := range []string{"task=classes", `task=""`} {
		got, err := job.Load(file, []string{override})
		if err != nil || got.Digest() != want.Digest() {
			t.Errorf("%s: %+v, %v", override, got, err)
		}
	}
	if _, err := job.Load(file, []string{"task=poems"}); err == nil || !strings.Contains(err.Error(), "classes") {
		t.Errorf("an unknown task: %v", err)
	}
}
