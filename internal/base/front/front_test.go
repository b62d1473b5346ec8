package front_test

import (
	"strings"
	"testing"

	"pupil/internal/base/front"
)

func TestProgram(t *testing.T) {
	for args, want := range map[string]string{
		"":                              "coordinator",
		"--version":                     "coordinator",
		"train predict out":             "coordinator",
		"predict train new.jpg":         "worker",
		"serve flowers":                 "worker",
		"--config train predict a b":    "worker",
		"--log-level=debug export a":    "worker",
		"help eval":                     "worker",
		"join predict":                  "coordinator",
		"__complete predict":            "coordinator",
		"__completeNoDesc predict --to": "worker",
		"__complete":                    "coordinator",
	} {
		if got := front.Program(strings.Fields(args)); got != want {
			t.Errorf("pupil %s goes to %s", args, got)
		}
	}
}

func TestRename(t *testing.T) {
	for text, want := range map[string]string{
		"worker predict a, then `coordinator update`.": "pupil predict a, then `pupil update`.",
		"fit one with worker fit-head.":                "fit one with pupil fit-head.",
		"use coordinator\n check\nworker eval":         "use pupil\n check\npupil eval",
		"worker serve, not coordinator serve":          "pupil serve, not coordinator serve",
		"worker join; a worker predicts":               "",
		"photos/worker eval/1.jpg, worker export.jpg":  "",
		"co-worker predict, coordinator train2":        "",
	} {
		if want == "" {
			want = text
		}
		if got := front.Rename(text); got != want {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
