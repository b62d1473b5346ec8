package comparison_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/task/classes"
	"pupil/internal/task/comparison"
)

// add grades a prediction for the image with a number, and gives it to a side.
func add(t *testing.T, s *comparison.Side, of task.Task, out task.Outputs, number int, truth task.Truth) {
	t.Helper()
	logits := slices.Clone(out.Logits)
	p, image := of.Predict(out, task.Options{Top: 2}), comparison.Image{Name: fmt.Sprint(number), Truth: truth}
	var err error
	if out.Logits = logits; image.Labelled() {
		image.Grade, err = of.Grade(p, out, truth)
	}
	if err == nil {
		err = s.Add(p, image)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// letters is a classifier that knows some letters, and answers one for each image. A space is no label, or an image that it could not read.
func letters(t *testing.T, known, truth, answers string) *comparison.Side {
	names := strings.Split(known, "")
	s := comparison.NewSide(classes.Task{}, names)
	for i, answer := range answers {
		if answer != ' ' {
			logits := make([]float64, len(names))
			logits[strings.IndexRune(known, answer)] = 1
			add(t, s, classes.Task{}, task.Outputs{Names: names, Logits: logits}, i, task.Truth{Class: strings.TrimSpace(truth[i : i+1])})
		}
	}
	return s
}

func text(table *comparison.Table) string { return strings.Join(strings.Fields(table.Text()), " ") }

func TestTable(t *testing.T) {
	for _, c := range []struct{ truth, old, updated, want string }{
		{"aaabc", "aaaba", "aacbc", "a 100.0% 66.7% -33.3 ± 98.7 3 images b 100.0% 100.0% none 1 image c - 100.0% 1 image (old classes) 100.0% 83.3%"},
		{"aabbcc", "aabbaa", "aabbcc", "(old classes) 100.0% 100.0% none 4 images (accuracy) 66.7% 100.0%"},
		{"ccccc", "aaaaa", "ccccc", "corrects 5 mistakes and adds 0. The difference is within the margin of error"}, // a sign test gives 6%
		{"cccccc", "aaaaaa", "cccccc", "is better"},
		{"aaaaaa", "aaaaaa", "cccccc", "Too few images to measure: c, b. The new student corrects 0 mistakes and adds 6. The new student is worse"},
		{"aabb", "a bb", "abb ", "same 2 held-out images: old new change b 100.0% 100.0% none 1 image a 100.0% 100.0% none 1 image"},
		{"    ", "aabb", "aacc", "c - 50.0% b 50.0% 0.0% a 50.0% 50.0% They disagree on 2 images"},
	} {
		order := "cba"
		if c.truth == "aaabc" {
			order = "abc"
		}
		if got := text(comparison.Of(letters(t, "ab", c.truth, c.old), letters(t, order, c.truth, c.updated))); !strings.Contains(got, c.want) {
			t.Errorf("%s\nlacks %s", got, c.want)
		}
	}
}

func TestDroppedClassCounts(t *testing.T) {
	truth := strings.Repeat("abc", 10)
	table := comparison.Of(letters(t, "abc", truth, truth), letters(t, "ab", truth, strings.Repeat("aba", 10)))
	if c := table.Classes[2]; table.Verdict != comparison.Worse || !c.Dropped || c.Old != 1 || c.New != 0 {
		t.Error(table.Text())
	}
}

// The margin of the accuracy on single images is that of McNemar's test with Edwards' correction.
func TestMarginIsMcNemars(t *testing.T) {
	truth := strings.Repeat("a", 50) + strings.Repeat("b", 50)
	table := comparison.Of(letters(t, "abc", truth, strings.Repeat("c", 12)+truth[12:]), letters(t, "abc", truth, truth[:96]+"cccc"))
	if want := (1 + 1.96*4) / 100; table.Fixed != 12 || table.Broken != 4 || math.Abs(table.All.Margin-want) > 1e-12 || table.Verdict != comparison.Undecided {
		t.Errorf("the margin is %v, want %v:%s", table.All.Margin, want, table.Text())
	}
}

// parts has 40 defective images and 360 good ones, of which a model finds and flags so many.
func parts(t *testing.T, found, flagged int) *comparison.Side {
	some := func(letter string, n int, other string, of int) string {
		return strings.Repeat(letter, n) + strings.Repeat(other, of-n)
	}
	return letters(t, "dg", some("d", 40, "g", 400), some("d", found, "g", 40)+some("d", flagged, "g", 360))
}

// careful is parts for a model that is meant to find 95% of the defective ones.
func careful(t *testing.T, found, flagged int) *comparison.Side {
	s := parts(t, found, flagged)
	s.Recalls = map[string]float64{"d": 0.95}
	return s
}

func TestSmallClassDecides(t *testing.T) {
	table := comparison.Of(parts(t, 36, 30), parts(t, 15, 0))
	if accuracy := table.Others[0]; table.Measure != comparison.MeanRecall || table.Verdict != comparison.Worse || accuracy.New <= accuracy.Old {
		t.Error(table.Text())
	}
}

func TestWantedRecall(t *testing.T) {
	for _, c := range []struct {
		old, updated  [2]int
		verdict, lead string
	}{
		{[2]int{40, 60}, [2]int{38, 40}, comparison.Better, comparison.FalseAlarms},
		{[2]int{38, 40}, [2]int{40, 60}, comparison.Worse, comparison.FalseAlarms},
		{[2]int{38, 40}, [2]int{40, 42}, comparison.Undecided, comparison.FalseAlarms},
		{[2]int{39, 200}, [2]int{33, 0}, comparison.Worse, comparison.Recall},
		{[2]int{33, 40}, [2]int{39, 42}, comparison.Better, comparison.Recall},
		{[2]int{33, 0}, [2]int{39, 40}, comparison.Undecided, comparison.FalseAlarms},
		{[2]int{33, 0}, [2]int{40, 360}, comparison.Worse, comparison.AUC},
		{[2]int{33, 50}, [2]int{20, 0}, comparison.Worse, comparison.Recall},
		{[2]int{33, 50}, [2]int{32, 0}, comparison.Better, comparison.FalseAlarms},
	} {
		table := comparison.Of(careful(t, c.old[0], c.old[1]), careful(t, c.updated[0], c.updated[1]))
		if table.Verdict != c.verdict || table.Lead.Measure != c.lead || table.Recalls[0].FalseAlarms.New != float64(c.updated[1])/360 {
			t.Errorf("%v:%s", c, table.Text())
		}
	}
}

func TestProfile(t *testing.T) {
	s := parts(t, 30, 36)
	s.Recalls = map[string]float64{"d": 0.98}
	want := []string{
		"recall of d: 75.0% of 40 images (59.8 to 85.8), which clearly misses the wanted 98%; false alarms: 10.0% of the other images",
		"mean recall: 82.5%", "accuracy: 88.5% (± 3.1) on 400 images", "AUC: 0.825", "recall, weakest class first: d 75.0% of 40, g 90.0% of 360",
	}
	if got := s.Profile().Lines(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	point := comparison.Point{FalseAlarms: 0.1, Recall: 0.75}
	if c := s.Curve(); c.Class != "d" || c.Operating != point || !slices.Equal(c.Points, []comparison.Point{{}, point, {FalseAlarms: 1, Recall: 1}}) {
		t.Errorf("%+v", c)
	}
	if s.Recalls = map[string]float64{"g": 0.9}; s.Curve().Points[1] != (comparison.Point{FalseAlarms: 0.25, Recall: 0.9}) {
		t.Errorf("%+v", s.Curve())
	}
}
