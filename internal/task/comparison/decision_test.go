package comparison_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/task/comparison"
	"pupil/internal/task/number"
)

// runs spells out a text such as "3a 2b".
func runs(text string) (letters string) {
	for run := range strings.FieldsSeq(text) {
		var n int
		var letter string
		fmt.Sscanf(run, "%d%s", &n, &letter)
		letters += strings.Repeat(letter, n)
	}
	return letters
}

func decided(old, updated *comparison.Side, b comparison.Bar) string {
	table := comparison.Of(old, updated)
	table.Decide(b)
	return table.Advise("old", "new")
}

func TestDecision(t *testing.T) {
	const four = "100a 100b 100c 100d"
	type bar = comparison.Bar
	for _, c := range []struct {
		truth, old, updated, knows string // The old model knows the letters of the truth, and so does the new one unless it knows others.
		bar                        bar
		want                       string
	}{
		{truth: "5a 5b", old: "5a 5b", updated: "5a 5b", want: "Ship new: it gives the same answers."},
		{truth: four, old: "90a 110b 100c 100d", updated: four, want: "Ship new: it is clearly better."},
		{truth: four, old: "98a 102b 100c 100d", updated: four, want: "Ship new: it is ahead, though not clearly."},
		{truth: four, old: four, updated: "98a 102b 98c 102d", want: "Ship new: it is at most 1 point behind."},
		{truth: four, old: four, updated: "98a 102b 98c 102d", bar: bar{Cheaper: true}, want: "Ship new: it is much cheaper"},
		{truth: four, old: four, updated: "98a 102b 98c 102d", bar: bar{MaxLoss: new(0.0)}, want: "Keep old: the new one is 1 point behind in accuracy"},
		{truth: four, old: four, updated: "97a 103b 98c 102d", bar: bar{Cheaper: true}, want: "Keep old: the new one is 1.2 points behind"},
		{truth: four, old: four, updated: "97a 103b 98c 102d", bar: bar{Lenient: true}, want: "Pupil cannot judge new: the new one is 1.2 points behind"},
		{truth: four, old: four, updated: "90a 110b 90c 110d", bar: bar{Cheaper: true, Lenient: true}, want: "Keep old: the new one is clearly worse."},
		{truth: four, old: four, updated: "90a 110b 90c 110d", bar: bar{MaxLoss: new(5.0)}, want: "Ship new: it is at most 5 points behind."},
		{truth: four, old: "98a 102b 100c 100d", updated: four, bar: bar{Dearer: true}, want: "Keep old: the new one is much slower or larger"},
		{truth: four, old: "98a 102b 100c 100d", updated: four, bar: bar{Dearer: true, MaxLoss: new(1.0)}, want: "Ship new"},
		{truth: four, old: "50a 150b 100c 100d", updated: "60a 140b 100c 100d", bar: bar{MinScore: 0.91}, want: "Keep old: the new one's accuracy of 90.0% is below"},
		{truth: four, old: "50a 150b 100c 100d", updated: "60a 140b 100c 100d", bar: bar{MinScore: 0.9}, want: "Ship new"},

		// One class pays for the gain of another.
		{truth: four, old: "74a 126b 30c 170d", updated: "26a 174b 100c 100d", want: "Keep old: the new one has clearly lost more than 1 point on a, from 74.0% to 26.0%"},
		{truth: four, old: "74a 126b 30c 170d", updated: "26a 174b 100c 100d", bar: bar{MaxLoss: new(50.0)}, want: "Ship new"},
		{truth: "5a 5b 5c 5d", old: "5a 15d", updated: "1a 9b 5c 5d", want: "Pupil cannot judge new: a has fallen from 100.0% to 20.0%, but on only 5 images"},
		// A new class hides a loss on all the others.
		{truth: "100a 100b 100c 100d 100e", old: four + " 100a", updated: "95a 5b 95b 5c 95c 5d 95d 105e", want: "1 point on the old classes"},

		{truth: "3a 2b", old: "5b", updated: "3a 2b", want: "Pupil cannot judge new: 5 images cannot show any difference"},
		{truth: "15a 15b", old: "14a 16b", updated: "16a 14b", want: "Pupil cannot judge new: on 30 images, it could be 10.6 points worse"},
		{truth: "50a 50b", old: "50a 50b", updated: "50a 50b", knows: "abc", want: "Pupil cannot judge new: no image is labelled c"},
		{truth: "50a 50b", old: "50a 50b", updated: "50a 50b", knows: "abc", bar: bar{Intended: true}, want: "Ship new"},
		{truth: "50a 50b 1c", old: "50a 51b", updated: "50a 51b", knows: "ab", want: "Pupil cannot judge new: it lacks c"},
		{truth: four, old: four, updated: four, bar: bar{Obstacle: "no"}, want: "Pupil cannot judge new: no."},
	} {
		truth := runs(c.truth)
		all := string(slices.Compact([]byte(truth)))
		got := decided(letters(t, strings.TrimSuffix(all, "e"), truth, runs(c.old)), letters(t, cmp.Or(c.knows, all), truth, runs(c.updated)), c.bar)
		if !strings.Contains(got, c.want) {
			t.Errorf("%s against %s: %s\nwant %s", c.updated, c.old, got, c.want)
		}
	}
}

func TestDecisionAtARecall(t *testing.T) {
	for _, c := range []struct {
		old, updated *comparison.Side
		want         string
	}{
		{careful(t, 40, 60), careful(t, 38, 40), "Ship new: it is clearly better."},
		{careful(t, 38, 40), careful(t, 40, 60), "Keep old: the new one is clearly worse."},
		{careful(t, 40, 60), careful(t, 30, 0), "Keep old: the new one clearly misses the wanted recall of d."},
		{careful(t, 40, 60), careful(t, 36, 0), "Ship new"},
		{careful(t, 33, 0), careful(t, 39, 40), "Pupil cannot judge new: it has more false alarms, but the old model misses the recall of d"},
		{careful(t, 33, 0), careful(t, 40, 360), "Keep old: the new one is clearly worse."},
		{parts(t, 33, 0), careful(t, 40, 0), "Pupil cannot judge new: the recalls differ, with none for the old model and d=0.95 for the new one"},
		{careful(t, 39, 40), parts(t, 39, 0), "Pupil cannot judge new: the recalls differ"},
	} {
		if got := decided(c.old, c.updated, comparison.Bar{}); !strings.Contains(got, c.want) {
			t.Errorf("%s\nwant %s", got, c.want)
		}
	}
}

// A model for a number has bins in place of classes, which an update may change.
func TestDecisionForANumber(t *testing.T) {
	side := func(bins string, off float64) *comparison.Side {
		s := comparison.NewSide(number.Task{}, strings.Fields(bins))
		for i := range 100 {
			p, truth := counted(i, 0, math.Log(off+float64(i%2)))
			if err := s.Add(p, comparison.Image{Name: fmt.Sprint(i), Truth: truth, Grade: task.Grade{Loss: off}}); err != nil {
				t.Fatal(err)
			}
		}
		return s
	}
	for off, want := range map[float64]string{1: "Ship new: it is clearly better.", 1.55: "Ship new: it is at most 1 point", 1.7: "Keep old"} {
		if got := decided(side("0 50 100", 1.5), side("0 60 120", off), comparison.Bar{MaxLoss: new(1.0)}); !strings.HasPrefix(got, want) {
			t.Errorf("with a mean error of %g against 2: %s", off+0.5, got)
		}
	}
}

// With few images of its class, a recall can be far below the wanted one without being clearly so.
func TestLowRecallOnFewImages(t *testing.T) {
	old, updated := letters(t, "dg", runs("10d 100g"), runs("30d 80g")), letters(t, "dg", runs("10d 100g"), runs("8d 102g"))
	old.Recalls, updated.Recalls = map[string]float64{"d": 0.9}, map[string]float64{"d": 0.9}
	if got := decided(old, updated, comparison.Bar{}); !strings.HasPrefix(got, "Pupil cannot judge new: its recall of d is 80.0%, but on only 10 images") {
		t.Error(got)
	}
}

func TestRegroup(t *testing.T) {
	split := []comparison.Renaming{{Old: "v", New: "a"}, {Old: "v", New: "t"}}
	merge := []comparison.Renaming{{Old: "a", New: "v"}, {Old: "t", New: "v"}}
	for _, c := range []struct {
		old, updated [2]string // Each has the classes and the answers.
		truth        string
		renamings    []comparison.Renaming
		want         string
	}{
		{[2]string{"vf", "20v 20f"}, [2]string{"atf", "15a 5t 20f"}, "10a 10t 20f", split, "v 100.0% 100.0% none 20 images f 100.0% 100.0% none 20 images a - 100.0% 10 images t - 50.0% 10 images"},
		{[2]string{"vfs", "20v 10f 10s"}, [2]string{"atfs", "10a 10t 10s 10f"}, "10a 10t 10f 10s", split, "Keep the old student: the new one is clearly worse"},
		{[2]string{"vf", "20v 20f"}, [2]string{"atf", "15a 5t 20f"}, "20v 20f", split, "no image is labelled a, t"},
		{[2]string{"atf", "20a 20f"}, [2]string{"vf", "20v 20f"}, "10a 10t 20f", merge, "v 100.0% 100.0% none 20 images"},
		{[2]string{"atf", "20a 20f"}, [2]string{"vf", "20v 20f"}, "20v 20f", merge, "v 100.0% 100.0% none 20 images"},
		{[2]string{"vatf", "20v 20f"}, [2]string{"atf", "15a 5t 20f"}, "10a 10t 20f", split, "a + t 100.0% 100.0% none 20 images"},
	} {
		old, updated := letters(t, c.old[0], runs(c.truth), runs(c.old[1])), letters(t, c.updated[0], runs(c.truth), runs(c.updated[1]))
		if err := comparison.Regroup(old, updated, c.renamings); err != nil {
			t.Fatal(err)
		}
		table := comparison.Of(old, updated)
		if table.Decide(comparison.Bar{}); !strings.Contains(text(table), c.want) {
			t.Errorf("%s\nlacks %s", text(table), c.want)
		}
	}
}

func TestInheritedIsOnlyForTheParent(t *testing.T) {
	items, now := []string{"v=v", "v=t", "x=1=y"}, []string{"v", "t", "y"}
	for old, want := range map[string]string{"v x=1": "[{v v} {v t} {x=1 y}]", "v t y": "[]", "w": "[]"} {
		if got := fmt.Sprint(comparison.Inherited(items, strings.Fields(old), now)); got != want {
			t.Errorf("from %s: %s, want %s", old, got, want)
		}
	}
}
