package train

import "testing"

func TestRetimingStretchesTheRestOfTheSchedule(t *testing.T) {
	r := Retiming{Steps: 110, Changes: []Change{{After: 20, End: 180}, {After: 100, End: 120}}}
	for step, want := range map[int]int{0: 0, 20: 20, 22: 21, 100: 60, 110: 80, 120: 100, 130: 109} {
		if got := r.scheduled(step, 100); got != want {
			t.Errorf("step %d stands for %d, want %d", step, got, want)
		}
	}
}
