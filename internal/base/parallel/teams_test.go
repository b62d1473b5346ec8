package parallel

import "testing"

func TestTeams(t *testing.T) {
	for given, want := range map[[2]int][2]int{{0, 5}: {1, 1}, {2, 33}: {2, 1}, {2, 1}: {1, 2}, {64, 32}: {32, 2}, {48, 32}: {16, 3}, {64, 1000}: {64, 1}} {
		if count, each := Teams(given[0], given[1]); [2]int{count, each} != want {
			t.Errorf("%d threads make %d teams of %d for %d images, want %v", given[0], count, each, given[1], want)
		}
	}
}
