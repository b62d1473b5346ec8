package wire_test

import (
	"testing"

	"pupil/internal/job/wire"
)

func TestCheckName(t *testing.T) {
	for name, want := range map[string]bool{"a": true, "7.x_-": true, "..a": true, "": false, ".": false, "..": false, "a/b": false, "ä": false, "a\n": false} {
		if err := wire.CheckName("run", name); (err == nil) != want {
			t.Errorf("%q: error %v", name, err)
		}
	}
}
