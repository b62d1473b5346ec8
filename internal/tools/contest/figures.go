package contest

import (
	"encoding/json"
	"math"
	"os"
	"runtime"
	"slices"
	"strings"
)

// CPUModel is the name of the processor, if the system reports it.
func CPUModel() string {
	data, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return runtime.GOARCH
	}
	for line := range strings.Lines(string(data)) {
		if rest, ok := strings.CutPrefix(line, "model name"); ok {
			return strings.TrimLeft(strings.TrimSpace(rest), ": \t")
		}
	}
	return runtime.GOARCH
}

// Median is the middle value, or the mean of the two in the middle; not a number for none.
func Median(values []float64) float64 {
	v := slices.Sorted(slices.Values(values))
	n := len(v)
	if n == 0 {
		return math.NaN()
	}
	return (v[(n-1)/2] + v[n/2]) / 2
}

// Percentile is the smallest value that a share of all does not exceed; not a number for none.
func Percentile(values []float64, share float64) float64 {
	v := slices.Sorted(slices.Values(values))
	if len(v) == 0 {
		return math.NaN()
	}
	return v[max(0, int(math.Ceil(share*float64(len(v))))-1)]
}

// Write replaces a file by a report as JSON; without a name it does nothing.
func Write(name string, report any) error {
	if name == "" {
		return nil
	}
	data, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(name, append(data, '\n'), 0o644)
}
