package evaluation_test

import (
	"math"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/task/comparison"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/worker/evaluation"
)

var series = teststudent.Series

func TestAloneCountsOnlyNewLabelledImages(t *testing.T) {
	test := photos(t, series(10, 5, fruit...), series(20, 5, "apple=lime"), series(0, 2, "banana"), series(0, 3, "plum"), series(30, 4, "unlabelled=lime"))
	testfile.Write(t, filepath.Join(test[0], "lime", "cut.png"), teststudent.Fruit(t, "lime", 40)[:200])
	runner, out := newRunner()
	trial := evaluation.Trial{Runner: runner, JSON: true, HTML: filepath.Join(t.TempDir(), "report.html")}
	if err := trial.Alone(t.Context(), entrant(t, "good", fruit...), test); err == nil || !strings.Contains(err.Error(), "--broken skip") {
		t.Errorf("with a broken image: error %v", err)
	}
	runner.SkipBroken = true
	check(t, trial.Alone(t.Context(), entrant(t, "good", fruit...), test))
	var got evaluation.Measured
	testfile.JSON(t, out.Bytes(), &got)
	want := evaluation.LeftOut{Learned: 2, Unlabelled: 4, Broken: 1, Unknown: map[string]int{"plum": 3}}
	if got.Score.Images != 20 || math.Abs(got.Score.Value-0.75) > 1e-9 || !reflect.DeepEqual(got.LeftOut, want) {
		t.Errorf("15 of 20 are right, but it prints %s", out)
	}
	page := string(testfile.Read(t, trial.HTML))
	contains(t, page, "lime20.png", "lime24.png", "Left out: 2 images that a model has learned")
	if strings.Contains(page, "lime10.png") {
		t.Error("the page shows a right answer among the mistakes")
	}
}

func TestAloneRefuses(t *testing.T) {
	runner, _ := newRunner()
	trial := evaluation.Trial{Runner: runner}
	refused(t, trial.Alone(t.Context(), entrant(t, "good", fruit...), photos(t, series(0, 4, fruit...))), "no test image is left")
	refused(t, trial.Alone(t.Context(), entrant(t, "plain"), photos(t, series(10, 2, fruit...))), "add --train")
}

func TestCompareSaysWhichToShip(t *testing.T) {
	test, muddled := photos(t, series(10, 10, fruit...)), []string{"apple", "lime", "banana"}
	for _, c := range []struct {
		old, updated    []string
		fixed, broken   int
		verdict, advice string
	}{
		{muddled, fruit, 20, 0, comparison.Better, "Ship new: it is clearly better."},
		{fruit, muddled, 0, 20, comparison.Worse, "Keep old: the new one is clearly worse."},
		{fruit, fruit, 0, 0, "", "Ship new: it gives the same answers."},
	} {
		runner, out := newRunner()
		trial := evaluation.Trial{Runner: runner, HTML: filepath.Join(t.TempDir(), "report.html")}
		r, err := trial.Compare(t.Context(), entrant(t, "old", c.old...), entrant(t, "new", c.updated...), test)
		check(t, err)
		if r.Images != 30 || r.Fixed != c.fixed || r.Broken != c.broken || len(r.Changes) != c.fixed+c.broken || r.Advice != c.advice ||
			c.verdict != "" && r.Verdict != c.verdict || math.Abs(30*(r.All.New-r.All.Old)-float64(c.fixed-c.broken)) > 1e-6 {
			t.Errorf("%v against %v: %s", c.updated, c.old, testfile.Marshal(t, r))
		}
		for _, change := range r.Changes {
			if change.Label == "apple" || (change.New == change.Label) != (c.fixed > 0) || (change.Gain > 0) != (c.fixed > 0) {
				t.Errorf("%v against %v: %+v", c.updated, c.old, change)
			}
		}
		contains(t, out.String(), "on 30 images that neither has learned", c.advice)
		contains(t, string(testfile.Read(t, trial.HTML)), strings.TrimSuffix(c.advice, "."))
	}
}

func TestCompareFollowsARenamedClass(t *testing.T) {
	compare := func(label string, rename ...string) (*evaluation.Compared, error) {
		runner, _ := newRunner()
		trial := evaluation.Trial{Runner: runner, Rename: rename}
		return trial.Compare(t.Context(), entrant(t, "old", fruit...), entrant(t, "new", "apple", "banana", "citrus"), photos(t, series(10, 3, "apple", "banana", label)))
	}
	for _, label := range []string{"lime", "citrus=lime"} {
		_, err := compare(label)
		refused(t, err, "--rename lime=citrus")
		if r, err := compare(label, "lime=citrus"); err != nil || r.Images != 9 || r.All.Old != 1 || r.All.New != 1 || len(r.Changes) > 0 {
			t.Errorf("with the label %s: %s, error %v", label, testfile.Marshal(t, r), err)
		}
	}
	for rename, want := range map[string]string{"pear=citrus": "OLD is a class of old", "lime=lemon": `no class "lemon"`} {
		_, err := compare("lime", rename)
		refused(t, err, want)
	}
}

func TestCompareWithoutAClassifierIdentifies(t *testing.T) {
	runner, _ := newRunner()
	trial := evaluation.Trial{Runner: runner}
	r, err := trial.Compare(t.Context(), entrant(t, "old"), entrant(t, "new", fruit...), photos(t, series(10, 3, "grape", "banana", "apple")))
	if err != nil || !r.Identities || r.Images != 9 || r.All.Old != 1 || r.All.New != 1 || !strings.Contains(r.Advice, "only one of the two has a classifier") {
		t.Errorf("%s, error %v", testfile.Marshal(t, r), err)
	}
	_, err = trial.Compare(t.Context(), entrant(t, "old"), entrant(t, "new"), photos(t, series(10, 1, fruit...)))
	refused(t, err, "none can be identified")
}

func TestCompareRefusesAnotherTask(t *testing.T) {
	masks, err := inference.Open(t.Context(), testdense.Folder(t, "masks"))
	check(t, err)
	runner, _ := newRunner()
	trial := evaluation.Trial{Runner: runner}
	_, err = trial.Compare(t.Context(), evaluation.Entrant{Name: "old", Model: masks}, entrant(t, "new", fruit...), photos(t, series(10, 1, fruit...)))
	refused(t, err, "only models for the same task")
}
