package swap_test

import (
	"fmt"
	"slices"
	"testing"

	"pupil/coordinator/plan/swap"
)

func TestAmongOldImages(t *testing.T) {
	type moves = map[[2]string]int
	before := map[string]int{"a": 400, "b": 400, "c": 400, "d": 12, "e": 12}
	for name, c := range map[string]struct {
		moved moves
		want  string
	}{
		"swapped":            {moves{{"a", "b"}: 60, {"b", "a"}: 55, {"c", "a"}: 70}, "[{a b 60} {b a 55}]"},
		"shifted":            {moves{{"a", "b"}: 400, {"b", "c"}: 400, {"c", "a"}: 400}, "[{a b 400} {b c 400} {c a 400}]"},
		"two small classes":  {moves{{"d", "e"}: 12, {"e", "d"}: 12}, "[{d e 12} {e d 12}]"},
		"corrected":          {moves{{"a", "b"}: 25, {"b", "a"}: 25, {"d", "e"}: 4, {"e", "d"}: 4}, "[]"},
		"corrected, one way": {moves{{"a", "b"}: 200, {"b", "a"}: 12}, "[]"},
	} {
		if got := fmt.Sprint(swap.Among(c.moved, before)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// answers returns so many, whose leads are spread evenly up to a limit.
func answers(n int, label, guess string, limit float64) (all []swap.Answer) {
	for i := range n {
		all = append(all, swap.Answer{Label: label, Guess: guess, Lead: limit * float64(i+1) / float64(n)})
	}
	return all
}

// both returns answers for the labels a and b: so many right ones and so many wrong ones of each.
func both(right int, rightLead float64, wrong int, wrongLead float64) []swap.Answer {
	return slices.Concat(answers(right, "a", "a", rightLead), answers(right, "b", "b", rightLead), answers(wrong, "a", "b", wrongLead), answers(wrong, "b", "a", wrongLead))
}

func TestAgainstAModel(t *testing.T) {
	good, guessing := both(18, 6, 2, 3), both(10, 1, 10, 1)
	for name, c := range map[string]struct {
		given, usual []swap.Answer
		want         string
	}{
		"swapped":                 {both(6, 3, 54, 6), good, "[{a b 54} {b a 54}]"},
		"swapped, beside a class": {append(both(6, 3, 54, 3), answers(20, "c", "c", 6)...), nil, "[{a b 54} {b a 54}]"},
		"swapped, no mistakes":    {both(0, 1, 50, 5), both(10, 6, 0, 1), "[{a b 50} {b a 50}]"},
		"honest":                  {both(54, 6, 6, 3), good, "[]"},
		"only mistakes":           {both(0, 6, 60, 3.5), good, "[]"},
		"a model that guesses":    {both(0, 1, 60, 1), guessing, "[]"},
		"at chance on a new site": {both(28, 6, 32, 6), good, "[]"},
		"one class on a new site": {slices.Concat(answers(60, "a", "b", 6), answers(60, "b", "b", 6)), good, "[]"},
		"a few":                   {both(0, 6, 9, 60), good, "[]"},
	} {
		if got := fmt.Sprint(swap.Against(c.given, c.usual)); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
