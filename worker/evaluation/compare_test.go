package evaluation_test

import (
	"math"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/model"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage"
	"pupil/storage/mem"
	"pupil/worker/evaluation"
	"pupil/worker/evaluation/report"
)

func TestComparerMeasuresBothOnTheSameNewImages(t *testing.T) {
	teacher := t.TempDir()
	teststudent.Write(t, teacher, 2)
	runner, out := newRunner()
	c := evaluation.Comparer{Runner: runner, Teacher: teacher, JSON: true, HTML: filepath.Join(t.TempDir(), "report.html")}
	// The head has learned the images up to 3, and the training images are 5 to 8. The test images include one of each kind.
	test := photos(t, series(10, 3, fruit...), series(20, 1, "apple=lime"), series(0, 1, "lime"), series(5, 1, "banana"))
	check(t, c.Model(t.Context(), entrant(t, "good", fruit...).Model, "good", photos(t, series(5, 4, fruit...)), test))
	var r report.Report
	testfile.JSON(t, out.Bytes(), &r)
	if r.Train != 12 || r.Test != 10 || r.Seen != 2 || len(r.Networks) != 2 || r.Networks[1].Role != "teacher" ||
		r.Classifier == nil || math.Abs(r.Classifier.Score.Value-0.9) > 1e-9 {
		t.Errorf("9 of 10 new images are right, but it prints %s", out)
	}
	contains(t, string(testfile.Read(t, c.HTML)), "lime20.png")
}

func TestComparerFitsAHeadForItsPage(t *testing.T) {
	runner, _ := newRunner()
	c := evaluation.Comparer{Runner: runner, Corruptions: new(false), HTML: filepath.Join(t.TempDir(), "report.html")}
	check(t, c.Model(t.Context(), entrant(t, "plain").Model, "plain", photos(t, series(0, 4, fruit...)), photos(t, series(10, 2, fruit...), series(20, 1, "apple=lime"))))
	contains(t, string(testfile.Read(t, c.HTML)), "one was fitted to the 12 training images", "lime20.png")
}

func TestComparerRefuses(t *testing.T) {
	for want, images := range map[string][2][]string{
		"needs two or more":                {series(0, 4, "apple"), series(10, 2, "apple")},
		`have the class "lime", but the`:   {series(0, 4, "apple", "banana"), series(10, 2, fruit...)},
		"no test image is left to measure": {series(0, 4, fruit...), series(0, 2, fruit...)},
	} {
		runner, _ := newRunner()
		c := evaluation.Comparer{Runner: runner}
		refused(t, c.Model(t.Context(), entrant(t, "plain").Model, "plain", photos(t, images[0]), photos(t, images[1])), want)
	}
}

// newRun returns that of teststudent.FruitJob. Of its 22 test images two are of a new class, one was learned, and one has a wrong label.
func newRun(t *testing.T, test bool) *evaluate.Run {
	j, student := teststudent.FruitJob(t, test)
	run := mem.New()
	check(t, storage.Copy(t.Context(), student, storage.Prefix(run, "student"), "", func(int64, int64) {}))
	return &evaluate.Run{Job: j, Place: "run", Folder: run}
}

func TestEvaluateWritesOnlyOnRequest(t *testing.T) {
	run := newRun(t, true)
	o := evaluation.Options{Threads: 1, Brief: true, HTML: filepath.Join(t.TempDir(), "report.html")}
	for _, o.Write = range []bool{false, true} {
		r, err := evaluation.Evaluate(t.Context(), run, o)
		check(t, err)
		var text strings.Builder
		evaluation.Print(&text, r)
		contains(t, text.String(), "accuracy on new images", "94.7%")
		contains(t, string(testfile.Read(t, o.HTML)), "fruit")
		if _, err := storage.ReadAll(t.Context(), run.Student(), model.HeadFile, 1<<20); (err == nil) != o.Write {
			t.Errorf("with Write %t, reading the student's head gives the error %v", o.Write, err)
		}
	}
}

func TestComparerTakesARunsImages(t *testing.T) {
	runner, out := newRunner()
	c := evaluation.Comparer{Runner: runner, JSON: true, Corruptions: new(false)}
	check(t, c.Run(t.Context(), newRun(t, true)))
	var r report.Report
	if testfile.JSON(t, out.Bytes(), &r); r.Train != 32 || r.Test != 19 || r.Seen != 1 || strings.Join(r.Missing, " ") != "plum" {
		t.Errorf("it prints %s", out)
	}
	refused(t, c.Run(t.Context(), newRun(t, false)), "no dataset.test")
}
