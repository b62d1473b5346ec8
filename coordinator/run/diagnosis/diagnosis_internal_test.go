package diagnosis

import (
	"strings"
	"testing"

	"pupil/internal/ops/invitation"
)

func TestDiagnoseHidesInvitations(t *testing.T) {
	text := "+ worker join --invite " + invitation.Invitation{}.Encode() + " pupil_" + strings.Repeat("0a", 32) + " pupil_worker_steps"
	if got := string(hide([]byte(text))); got != "+ worker join --invite (hidden) (hidden) pupil_worker_steps" {
		t.Errorf("got %q", got)
	}
}
