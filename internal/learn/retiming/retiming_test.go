package retiming

import "testing"

func TestRetimingStretchesTheRestOfTheSchedule(t *testing.T) {
	r := History{Steps: 110, Changes: []Change{{After: 20, End: 180}, {After: 100, End: 120}}}
	for step, want := range map[int]int{0: 0, 20: 20, 22: 21, 100: 60, 110: 80, 120: 100, 130: 109} {
		if got := r.Scheduled(step, 100); got != want {
			t.Errorf("step %d stands for %d, want %d", step, got, want)
		}
	}
	if before, after, never := r.Reaching(10, 100), r.Reaching(80, 100), (History{}).Reaching(80, 100); before != 10 || after != 110 || never != 80 {
		t.Errorf("the schedule's steps are reached at %d, %d and %d, want 10, 110 and 80", before, after, never)
	}
}
