//go:build slow

package student_test

import (
	"testing"

	"pupil/worker/student"
)

// The report is the same whichever lanes have contributed, and with all of them no network is left to run.
func TestShares(t *testing.T) {
	j, folder := fruitJob(t, true)
	teacher, err := student.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	j.Teacher, j.TeacherState, j.TeacherConfig = teacher.Network, teacher.State, teacher.Config
	checkShares(t, j)
}
