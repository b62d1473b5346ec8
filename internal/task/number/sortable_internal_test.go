package number

import "testing"

func TestGroups(t *testing.T) {
	var fine scale
	for k := range 20 {
		fine = append(fine, float64(k-10)/20)
	}
	for value, want := range map[float64][2]string{0.3: {"0.3 to 0.4", "0"}, -0.01: {"-0.1 to 0", "0"}, 4.25: {"4.2 to 4.3", "5"}} {
		if got := [2]string{fine.group(value), scale{0, 1, 5}.group(value)}; got != want || !(Task{}).IsLabel(got[0]) {
			t.Errorf("%v is in %q, want %q", value, got, want)
		}
	}
}
