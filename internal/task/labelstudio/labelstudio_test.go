package labelstudio_test

import (
	"testing"
	"time"

	"pupil/internal/task/labelstudio"
)

func TestShowsSeveral(t *testing.T) {
	for start, want := range map[string]bool{
		`{"project": "1", "tasks": [{"id": 1}, {"i`: true, `{"tasks": [{"id": 1}], "lab`: false, `{"tasks": [{"id": 1, "d`: false, `{"`: false,
	} {
		if labelstudio.ShowsSeveral([]byte(start)) != want {
			t.Errorf("%s shows several tasks: %t", start, !want)
		}
	}
}

func TestLate(t *testing.T) {
	for seconds, want := range map[[3]int]bool{{10, 1, 16}: true, {2, 1, 16}: false, {60, 8, 16}: true, {90, 16, 16}: false, {90, 1, 1}: false} {
		if labelstudio.Late(time.Duration(seconds[0])*time.Second, seconds[1], seconds[2]) != want {
			t.Errorf("%d seconds for %d of %d tasks are late: %t", seconds[0], seconds[1], seconds[2], !want)
		}
	}
}
