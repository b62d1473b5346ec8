//go:build training

package testcluster_test

import (
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

// hasty are the flags of a student that stays far behind a good teacher.
func hasty(teacher string) string {
	return " --minutes 0.5 --start-from none --set steps=30 --set student.architecture=plain8 --set student.width=0.25 --teacher " + teacher
}

func fashionTeacher() string {
	return filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher")
}

// rightOf returns the share of the images in a folder for each class that a model gets right, and the share that a cascade's teacher answers.
func rightOf(t *testing.T, folder, args string) (right, byTeacher float64) {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(string(runIn(t, folder, testcluster.Build(t).Worker, "predict --json "+args))), "\n")
	for _, line := range lines {
		var a struct {
			Label      string
			Classes    []struct{ Class string }
			AnsweredBy string `json:"answered_by"`
		}
		if testfile.JSON(t, []byte(line), &a); a.Label == a.Classes[0].Class {
			right++
		}
		if a.AnsweredBy == "teacher" {
			byTeacher++
		}
	}
	return right / float64(len(lines)), byTeacher / float64(len(lines))
}

// TestBest: each of a run's three models opens alone, and does on new images what the run has said. An update keeps the choice.
func TestBest(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 40), testcluster.Build(t)
	var s struct {
		evaluate.Summary
		Init plan.Result
	}
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, "train few/train run --json --best=cascade"+hasty(fashionTeacher())), &s)
	student, cascade, teacher := s.Choice.Offer(job.BestStudent), s.Choice.Offer(job.BestCascade), s.Choice.Offer(job.BestTeacher)
	if cascade == nil || *cascade.Accuracy <= *student.Accuracy || *student.Accuracy != *s.Classifier.Accuracy || *teacher.Accuracy != *s.Classifier.Teacher {
		t.Fatalf("%+v, %+v", s.Choice, s.Classifier)
	}
	testfile.Copy(t, filepath.Join(folder, "moved"), s.Choice.Folder)
	alone, _ := rightOf(t, folder, "run/student few/test")
	// The teacher's features gather each class tightly. If those passed for series, only unusual images would be held out, and the share would be too high.
	if right, share := rightOf(t, folder, "moved few/test"); right < 0.8 || right < alone+0.1 || math.Abs(share-cascade.TeacherShare) > 0.15 || s.Init.InSeries {
		t.Errorf("the cascade has %v with a share of %v, and its student %v; the run says %+v", right, share, alone, cascade)
	}
	expect(t, string(runIn(t, folder, programs.Worker, "predict moved few/test/1 --min-precision 0.7 --sort sorted")), "\tsorted/1/")

	before := cascade.TeacherShare
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, "update run/best few/test --json --set steps=10"), &s)
	if s.Choice.Chosen != job.BestCascade || filepath.Base(filepath.Dir(s.Choice.Folder)) != "run-2" || *s.Init.OldTeacherShare != before {
		t.Errorf("the update has %+v, after a share of %v", s.Choice, s.Init.OldTeacherShare)
	}

	expect(t, string(runIn(t, folder, programs.Worker, "eval run --best --min-accuracy 0.1")), "run/best is the .*: it is the fastest", "--min-accuracy 0.1 takes")
	expect(t, string(runIn(t, folder, programs.Worker, "eval run --best=teacher")), "run/best is the teacher", "To get the cascade")
	if right, share := rightOf(t, folder, "run/best few/test"); right < 0.8 || share > 0 {
		t.Errorf("the teacher has %v, and a share of %v", right, share)
	}
	exits(t, folder, programs.Worker, "eval run --best --max-mb 0.01", "run/best is the student: .* --max-mb 0.01(?s:.*)delivered, but it has", 5)
	if right, _ := rightOf(t, folder, "run/best few/test"); right != alone {
		t.Errorf("the student has %v in best, and %v in its own folder", right, alone)
	}
	if left, err := filepath.Glob(filepath.Join(folder, "run/best/teacher/*")); len(left) > 0 || err != nil {
		t.Errorf("the earlier model has left %v: %v", left, err)
	}
}

// TestBestOfLearnedGroups: half of the user's test images are of groups in training. The run gives the teacher's share for each half, as predict finds it.
func TestBestOfLearnedGroups(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 40)}
	for _, split := range []string{"train", "test"} {
		for i, file := range filesIn(t, u.path("few/"+split)) {
			half, group := "learned", i%20
			if split == "test" && i%2 == 1 {
				half, group = "new", 20+i
			}
			name := fmt.Sprintf("%s/%s%d-group%d.png", filepath.Dir(file), split, i, group)
			if u.move("few/"+split+"/"+file, "few/"+split+"/"+name); split == "test" {
				testfile.Write(t, u.path(half+"/"+name), testfile.Read(t, u.path("few/test/"+name)))
			}
		}
	}
	s := u.do(`train few run --best=cascade --groups (group\d+)` + hasty(fashionTeacher()))
	cascade := s.Choice.Offer(job.BestCascade)
	if cascade.FamiliarShare == nil {
		t.Fatalf("%+v", cascade)
	}
	for half, want := range map[string]float64{"new": cascade.TeacherShare, "learned": *cascade.FamiliarShare} {
		if _, share := rightOf(t, u.folder, "run/best "+half); math.Abs(share-want) > 0.05 { // A few images are copies, which the run leaves out.
			t.Errorf("the teacher gets %v of the images of %s groups, and the run says %v", share, half, want)
		}
	}
	expect(t, s.Choice.Table(), `go to the teacher from new series; from learned ones \d+% do`)
}

// TestBestOnACluster: with few labels, unlabelled images set the threshold. The cascade is downloaded, and deleted with its run.
func TestBestOnACluster(t *testing.T) {
	t.Parallel()
	folder, c := clothes(t, 2), testcluster.StartCluster(t, 1)
	c.StartWorker("w0")
	c.StartWorker("w1")
	awaitWorkers(c, 2)
	var s evaluate.Summary
	out := filepath.Join(folder, "out")
	c.JSON(&s, append([]string{"train", filepath.Join(folder, "few", "train"), out, "--unlabelled", filepath.Join(folder, "many"), "--for-cluster", "--run", "few", "--best=cascade"},
		strings.Fields(hasty(fashionTeacher()))...)...)
	if o := s.Choice.Offer(job.BestCascade); o == nil || o.Accuracy != nil || *o.Agreement < 0.9 || s.Choice.Folder != filepath.Join(out, wire.BestFolder) {
		t.Fatalf("%+v", s.Choice)
	}
	if right, share := rightOf(t, folder, "out/best few/test"); right < 0.65 || share == 0 {
		t.Errorf("the cascade has %v, with a share of %v", right, share)
	}
	if _, messages, code := c.Do("delete", "few"); code != 0 {
		t.Fatal(messages)
	}
	if err := filepath.WalkDir(c.Folder, func(path string, _ os.DirEntry, err error) error {
		if filepath.Base(path) == wire.BestFolder {
			t.Errorf("%s is left", path)
		}
		return err
	}); err != nil {
		t.Error(err)
	}
}

// TestBestOfOtherLabels: tags and numbers choose the teacher, and names alone can have a cascade.
func TestBestOfOtherLabels(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 20), testcluster.Build(t)
	labelClothes(t, filepath.Join(folder, "few", "train"))
	reader := testmodel.Reader(t, "siglip", filepath.Join(testcluster.Root(), "internal/zoo/tokenizer/testdata/siglip"))
	for name, c := range map[string]struct{ flags, chosen, answer string }{
		"tags":   {"few/train tags --best --labels few/tags.csv" + hasty(fashionTeacher()), job.BestTeacher, `"scores":{"long":`},
		"number": {"few/train number --best --labels few/height.csv --task number" + hasty(fashionTeacher()) + " --set steps=2", job.BestTeacher, `"range":\[`},
		"names":  {"many names --best=cascade --classes shoe,shirt" + hasty(reader), job.BestCascade, `"answered_by":`},
	} {
		var s evaluate.Summary
		if testfile.JSON(t, runIn(t, folder, programs.Coordinator, "train --json "+c.flags), &s); s.Choice.Chosen != c.chosen {
			t.Errorf("%s: %+v", name, s.Choice)
		}
		expect(t, string(runIn(t, folder, programs.Worker, "predict --json "+name+"/best few/test/5")), c.answer, `"novelty":`)
	}
}

// TestMinAccuracy: a run that misses it still delivers, and has an exit code of its own. An update keeps the goal.
func TestMinAccuracy(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 40), testcluster.Build(t)
	for _, c := range []struct {
		program, args, says string
		code                int
	}{
		{programs.Coordinator, "train few/train run --min-accuracy 90", "a share below 1", 2},
		{programs.Coordinator, "train few/train run --min-accuracy 0.9 --site few/test", "cannot be combined with --site", 2},
		{programs.Coordinator, "train few/train none --min-accuracy 0.9 --hold-out 0" + hasty("none"), "takes 20 held-out images", 2},
		{programs.Coordinator, "train few/train run --min-accuracy 0.999" + hasty(fashionTeacher()), "cannot show --min-accuracy 0.999(?s:.*)run/best is the", 5},
		{programs.Worker, "predict run few/test/1", "few/test/1/", 0},
		{programs.Worker, "eval run --best --min-accuracy 0.7 --max-mb 0.6", "It misses --min-accuracy 0.7", 5},
		{programs.Worker, "eval run --best --min-accuracy 0.7", "run/best is the (cascade|teacher): it is the fastest", 0},
		{programs.Coordinator, "update run few/test --set steps=10", "too few to show --min-accuracy 0.999", 5},
	} {
		exits(t, folder, c.program, c.args, c.says, c.code)
	}
}

// TestBestKeepsTheLimits: a later choice is bound by the limits of the training until they are lifted, and by a recall that was set since.
func TestBestKeepsTheLimits(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 40), testcluster.Build(t)
	runIn(t, folder, programs.Coordinator, "train few/train run --best --set evaluate.max_mb=0.6"+hasty(fashionTeacher()))
	exits(t, folder, programs.Worker, "eval run --best", "keeping the run's --max-mb 0.6(?s:.*)run/best is the student", 0)
	exits(t, folder, programs.Worker, "eval run --best=cascade", "beyond --max-mb 0.6", 2)
	exits(t, folder, programs.Worker, "eval run --best=cascade --max-mb 0", "run/best is the cascade", 0)
	runIn(t, folder, programs.Worker, "calibrate run few/test --min-recall 1=0.7")
	exits(t, folder, programs.Worker, "eval run --best=int8", "with --min-recall, the student answers alone", 2)
	exits(t, folder, programs.Coordinator, "train few/train small --teacher run/best --shrink 0.5", "a shrunk student cannot keep", 2)
	exits(t, folder, programs.Worker, "eval run --best=teacher --max-mb 0", "cannot give --min-recall 1=0.7", 5)
	exits(t, folder, programs.Worker, "predict run few/test", "the model has --min-recall 1=0.7", 2)
	exits(t, folder, programs.Coordinator, "train few/train chip --integer --max-ms 2 --teacher none", "--max-ms is a time on this machine", 2)
}

// exits requires that a command prints a pattern and ends with a code.
func exits(t *testing.T, folder, program, args, says string, code int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, strings.Fields(args)...)
	cmd.Dir = folder
	out, _ := cmd.CombinedOutput()
	if expect(t, string(out), says); cmd.ProcessState.ExitCode() != code {
		t.Fatalf("%s exits with %d:\n%s", args, cmd.ProcessState.ExitCode(), out)
	}
}
