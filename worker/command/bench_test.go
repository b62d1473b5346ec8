//go:build slow

package command

import (
	"encoding/json"
	"strings"
	"testing"

	"pupil/internal/kernel"
)

func TestBenchBits(t *testing.T) {
	defer func(name string) { _ = kernel.Select(name) }(kernel.Name())
	for _, name := range []string{kernel.Name(), kernel.Class(), "generic"} {
		if err := kernel.Select(name); err != nil {
			t.Fatal(err)
		}
		text, _, err := perform(benchCommand(), nil, "--bits", "--threads", "3")
		if err != nil || !strings.Contains(text, "all 6 checks match") || strings.Contains(text, "images/s") {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}

func TestBenchReport(t *testing.T) {
	text, _, err := perform(benchCommand(), nil, "--json", "--threads", "1", "--duration", "1ns")
	var r benchReport
	if err != nil || json.Unmarshal([]byte(text), &r) != nil || len(r.Speeds) != 4 || r.Speeds[0].ImagesPerSecond <= 0 {
		t.Fatalf("%v\n%s", err, text)
	}
	r.Checks[1].SHA256 = "other"
	if err := r.verdict(); err == nil || !strings.Contains(err.Error(), "in: training;") {
		t.Errorf("other bits: %v", err)
	}
	for _, flag := range []string{"--threads", "--duration"} {
		if code, messages := exits(t, "bench", flag, "0"); code != 2 || !strings.Contains(messages, flag) {
			t.Errorf("%s 0: exit code %d\n%s", flag, code, messages)
		}
	}
}
