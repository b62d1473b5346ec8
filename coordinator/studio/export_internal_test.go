package studio

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/net/target"
)

// TestExports: each target of worker export is on the page, the browser first, with the student's size in its lines.
func TestExports(t *testing.T) {
	got := exports(96, false)
	if len(got) != len(target.All)+len(always) || got[0].ID != "browser" || got[0].file != "student" || got[1].file != "model.tflite" ||
		got[1].target != "tflite" || !strings.Contains(got[1].Use, "[1, 96, 96, 3]") {
		t.Errorf("%+v", got)
	}
	for whole, want := range map[bool]string{false: "crop=True", true: "crop=False"} {
		if text := fmt.Sprint(exports(96, whole)); !strings.Contains(text, want) || strings.Contains(text, "squashed") != whole {
			t.Errorf("whole %v: %s", whole, text)
		}
	}
}
