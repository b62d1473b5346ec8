package local

import (
	"slices"
	"testing"
)

// TestLocalEnvironment: a user who has exported the way to a cluster can still train on this machine.
func TestLocalEnvironment(t *testing.T) {
	inherited := map[string]bool{
		"PUPIL_COORDINATOR": false, "PUPIL_INVITE": false, "PUPIL_INVITE_FILE": false, "PUPIL_TLS_CA": false, "PUPIL_TLS_CERT": false, "PUPIL_TLS_KEY": false,
		"PUPIL_S3_CA": true, "PUPIL_KERNEL": true,
	}
	for name, want := range inherited {
		t.Setenv(name, "set")
		if got := slices.Contains(localEnvironment(), name+"=set"); got != want {
			t.Errorf("a local worker inherits %s: %t", name, got)
		}
	}
}
