//go:build slow

package evaluate_test

import (
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/teststudent"
)

// The report is the same whichever lanes have contributed, and with all of them no network is left to run.
func TestShares(t *testing.T) {
	j, folder := teststudent.FruitJob(t, true)
	teacher, err := model.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	j.Teacher, j.TeacherState, j.TeacherConfig = teacher.Network, teacher.State, teacher.Config
	checkShares(t, j)
}
