package modelserver

import (
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
)

func TestServerNoticesAnotherStudent(t *testing.T) {
	m, err := inference.Open(t.Context(), "../../../deploy/examples/fashion-teacher")
	if err == nil {
		err = checkUnchanged(t.Context(), m)
	}
	if err != nil {
		t.Fatal(err)
	}
	m.Config.Provenance = &nn.Provenance{Weights: "those of the student that the folder had"}
	if err := checkUnchanged(t.Context(), m); err == nil || !strings.Contains(err.Error(), "restart") {
		t.Errorf("after a change: %v", err)
	}
}
