//go:build training

package testcluster_test

import (
	"os"
	"path/filepath"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestTagsAndNumbers: a student of either task beats guessing, and has the same weights from one worker, or from two with a resume within the refit.
func TestTagsAndNumbers(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 30), testcluster.Build(t)
	labelClothes(t, filepath.Join(folder, "few", "train"))
	teacher := filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
	do := func(program, args string) []byte { return runIn(t, folder, program, args) }
	for _, c := range []struct{ task, flags, field, file string }{
		{"tags", "--labels few/tags.csv", `"scores":{"long":`, "measured/calibration.json"},
		{"number", "--labels few/height.csv --task number", `"range":\[`, "predicted.svg"},
	} {
		made := do(programs.Coordinator, "init few/train "+c.task+" --minutes 0.1 --unlabelled many --start-from none --teacher "+teacher+" "+c.flags)
		expect(t, string(made), "--task "+c.task+`\); \d+ held out`)
		run := func(storage, flags string) (s evaluate.Summary) {
			args := "run " + c.task + "/job.yaml --json --set steps=80 --set student.width=0.25 --set checkpoint.every=70 --set dataset.refit=true --storage " + c.task + "/" + storage
			testfile.JSON(t, do(programs.Coordinator, args+" "+flags), &s)
			return s
		}
		one := run("one", "--workers 1")
		if one.Task != c.task || one.Score == nil || one.Score.Images < 30 || one.TeacherScore == nil || one.Verdict.Compared["guessing"] != "better" {
			t.Errorf("%s: student %+v, teacher %+v, %+v", one.Task, one.Score, one.TeacherScore, one.Verdict)
		}
		testfile.Read(t, filepath.Join(one.Folder, c.file))
		expect(t, string(do(programs.Worker, "predict --json "+one.Student+" few/test/5")), c.field, `"novelty":`)
		sorted := string(do(programs.Worker, "predict "+one.Student+" few/test/5 --min-precision 0.1 --sort sorted-"+c.task))
		expect(t, sorted, "\tsorted-"+c.task+"/[^_]")

		sameWithTwoWorkers(t, one, run)
	}
}

// sameWithTwoWorkers runs a job of 80 steps again with two workers, and then its last steps once more, from the checkpoint before.
func sameWithTwoWorkers(t *testing.T, one evaluate.Summary, run func(storage, flags string) evaluate.Summary) {
	t.Helper()
	two := run("two", "--workers 2")
	for _, name := range []string{"checkpoints/00000080", "student", "measured", "summary.json", "trained.json", "raft"} {
		if err := os.RemoveAll(filepath.Join(two.Folder, name)); err != nil {
			t.Fatal(err)
		}
	}
	if resumed := run("two", "--workers 1 --resume"); two.WeightsSHA256 != one.WeightsSHA256 || resumed.WeightsSHA256 != one.WeightsSHA256 {
		t.Errorf("%s: the weights of one worker are %s, of two %s, and after a resume %s", one.Task, one.WeightsSHA256, two.WeightsSHA256, resumed.WeightsSHA256)
	}
}
