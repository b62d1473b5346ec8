package command

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/learn/cascade"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/worker/student"
)

// quickRun returns a run whose quick student answers some of the example's images.
func quickRun(t *testing.T, home string) string {
	return testcascade.Quicken(t, testcascade.Run(t, teacher), 1, home)
}

// answeredBy counts some predictions by their stage.
func answeredBy(all []classes.Prediction) map[string]int {
	counts := map[string]int{}
	for _, p := range all {
		counts[p.AnsweredBy]++
	}
	return counts
}

// TestQuickStudent: an image that is passed on gets the student's own answer, and no answer depends on the batch, the threads or the interface.
func TestQuickStudent(t *testing.T) {
	t.Parallel()
	run, photos := quickRun(t, ""), clothes(t, 0, 8, wardrobe...)
	alone, _ := predictionsOf(t, filepath.Join(run, "student"), photos)
	all, _ := predictionsOf(t, run, photos)
	by := answeredBy(all)
	if by[cascade.Quick] < 4 || by[cascade.Student] < 4 || answeredBy(alone)[""] != 32 {
		t.Fatalf("the run's answers are by %v, and its student's by %v", by, answeredBy(alone))
	}
	for i, p := range all {
		if reflect.DeepEqual(p.Classes, alone[i].Classes) != (p.AnsweredBy == cascade.Student) {
			t.Errorf("image %d has %+v, and from the student alone %+v", i, p, alone[i])
		}
	}
	if other, _ := predictionsOf(t, run, photos, "--batch=5", "--threads=3"); !reflect.DeepEqual(other, all) {
		t.Error("the batch or the threads have changed the answers")
	}
	predictSays(t, fmt.Sprintf("the quick student answered %d of 32 images", by[cascade.Quick]), run, photos)
	answersAlike(t, run, photos, nil)
	answersAlike(t, run, photos, []string{"--threshold=0.6"}, student.Threshold(0.6))
}

// TestStudentAloneHasTheLastWord: features, heat maps, sorting, another size, a recall and "none of these" never come from the quick student.
func TestStudentAloneHasTheLastWord(t *testing.T) {
	t.Parallel()
	run, photos := quickRun(t, ""), clothes(t, 0, 8, wardrobe...)
	own := filepath.Join(run, "student")
	if printed(t, extractCommand(), run, photos) != printed(t, extractCommand(), own, photos) {
		t.Error("the run's features are not the student's")
	}
	for _, flag := range []string{"--explain=" + t.TempDir(), "--min-confidence=0.9", "--size=32"} {
		if printed(t, predictCommand(), run, photos, "--json", flag) != printed(t, predictCommand(), own, photos, "--json", flag) {
			t.Errorf("with %s, the answers are not the student's", flag)
		}
	}
	pointOf(t, run, clothes(t, 10, 30, "Shirt", "Coat"), "--min-recall=Shirt=0.9")
	if printed(t, predictCommand(), run, photos, "--json") != printed(t, predictCommand(), own, photos, "--json") {
		t.Error("with a recall, the answers are not the student's")
	}
	all, _ := predictionsOf(t, run, photos, "--threshold=0.9", "--min-recall=none")
	if answeredBy(all)[cascade.Quick] == 0 {
		t.Error("without the recall, the quick student still answers nothing")
	}
	for _, p := range all {
		if p.AnsweredBy == cascade.Quick && (p.None || p.Classes[0].Probability < 0.9) {
			t.Errorf("the quick student has answered %+v", p)
		}
	}
}

func TestQuickStudentNoticesAnotherSite(t *testing.T) {
	t.Parallel()
	run, home := quickRun(t, clothes(t, 0, 30, wardrobe...)), clothes(t, 30, 10, wardrobe...)
	away, _ := negatives(t, home)
	predictSays(t, "another site", run, away)
	_, said, err := perform(predictCommand(), nil, run, home)
	if succeeds(t, err); strings.Contains(said, "another site") {
		t.Error(said)
	}
	if all, _ := predictionsOf(t, run, away); answeredBy(all)[cascade.Quick] > 2 {
		t.Errorf("it has kept novel images from the student: %v", answeredBy(all))
	}
}

// TestThreeStages: the quick student keeps no image from the teacher that is near that stage's threshold.
func TestThreeStages(t *testing.T) {
	t.Parallel()
	best, photos := testcascade.Quicken(t, testcascade.Write(t, teacher, 2), 0.1, ""), clothes(t, 0, 8, "Coat", "Pullover", "Shirt", "Bag", "Trouser", "Sneaker")
	if all, _ := predictionsOf(t, best, photos); len(answeredBy(all)) != 3 {
		t.Errorf("the answers are by %v", answeredBy(all))
	}
	if all, byTeacher := predictionsOf(t, best, photos, "--teacher-share=1"); byTeacher != len(all) {
		t.Errorf("with all of the share, the answers are by %v", answeredBy(all))
	}
	answersAlike(t, best, photos, nil)
}

func TestQuickStudentOfOtherWeightsOrDamaged(t *testing.T) {
	t.Parallel()
	run, photos := quickRun(t, ""), clothes(t, 0, 2, wardrobe...)
	file := filepath.Join(run, cascade.QuickFile)
	whole := string(read(t, file))
	for damaged, want := range map[string]string{
		whole[:len(whole)/2]: "remove it",
		strings.Replace(whole, `"version":"1"`, `"version":"2"`, 1):     "not version 1",
		strings.Replace(whole, `"threshold":"1"`, `"threshold":"x"`, 1): `its threshold is "x"`,
		strings.Replace(whole, "correction.bias", "correction.else", 1): "no tensor correction.bias",
	} {
		testfile.Write(t, file, []byte(damaged))
		failsWith(t, fails(predictCommand(), run, photos), want)
	}
	digest := strings.Index(whole, `"student":"`) + len(`"student":"`)
	testfile.Write(t, file, []byte(whole[:digest]+"x"+whole[digest+1:]))
	if all, _ := predictionsOf(t, run, photos); answeredBy(all)[""] != len(all) {
		t.Errorf("another student's quick one has answered: %v", answeredBy(all))
	}
}

// TestExportOfQuickStudent: a run's file is its student's, unless --quick is given. That file has the weights once.
func TestExportOfQuickStudent(t *testing.T) {
	t.Parallel()
	run, photos, folder := quickRun(t, ""), clothes(t, 0, 5, wardrobe...), t.TempDir()
	file := func(name string) string { return filepath.Join(folder, name+".onnx") }
	alone := exportOf(t, filepath.Join(run, "student"), "--out", file("student"))
	if text := printed(t, exportCommand(), run, "--out", file("run")); !strings.Contains(text, "--quick adds") || string(read(t, file("run"))) != string(read(t, file("student"))) {
		t.Errorf("the run's file is not the student's:\n%s", text)
	}
	all, _ := predictionsOf(t, run, photos)
	s := exportOf(t, run, "--quick", "--out", file("quick"), "--images", photos)
	if want := 1 - float64(answeredBy(all)[cascade.Quick])/20; s.Quick.Share != want || s.Measured != 20 || s.Bytes > alone.Bytes*5/4 {
		t.Errorf("%+v in %d bytes, want a share of %v in about %d", s.Quick, s.Bytes, want, alone.Bytes)
	}
	failsWith(t, fails(exportCommand(), run, "--quick", "--for=opencv", "--out", file("other")), "does not work with --for opencv")
	failsWith(t, fails(exportCommand(), run, "--quick", "--head=none", "--out", file("other")), "only with the student's own classifier")
	succeeds(t, os.Remove(filepath.Join(run, cascade.QuickFile)))
	failsWith(t, fails(exportCommand(), run, "--quick", "--out", file("other")), "has no quick student")
}
