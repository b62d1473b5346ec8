package command

import (
	"strings"
	"testing"
)

func TestParseNetwork(t *testing.T) {
	for text, want := range map[string]float64{"1Gbit": 1e9, "100Mbit": 1e8, "2.5Gbit/s": 2.5e9, "10 Gbps": 1e10, "250mbit": 2.5e8, "1Gb/s": 1e9} {
		if got, err := parseNetwork(text); got != want || err != nil {
			t.Errorf("%q: %g, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "1000", "1GB", "100MB/s", "100MBps", "-1Gbit", "0Gbit", "1.2.3Gbit", "5000Gbit", "fast"} {
		if _, err := parseNetwork(text); err == nil || !strings.Contains(err.Error(), "--network is") {
			t.Errorf("%q: %v", text, err)
		}
	}
}
