package grouping_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
)

// units makes a unit of each word, whose digits are its images' strata. One that ends with ! stays.
func units(words string) (all []grouping.Unit) {
	for i, word := range strings.Fields(words) {
		digits, stays := strings.CutSuffix(word, "!")
		u := grouping.Unit{Key: fmt.Sprint(i), Stays: stays}
		for _, digit := range digits {
			u.Strata = append(u.Strata, int(digit-'0'))
		}
		all = append(all, u)
	}
	return all
}

func TestHoldOut(t *testing.T) {
	for name, c := range map[string]struct {
		units string
		want  [2]int // held-out images by stratum
	}{
		"pairs":                    {strings.Repeat("00 11 ", 10), [2]int{4, 4}},
		"mixed groups":             {strings.Repeat("01 ", 20), [2]int{4, 4}},
		"a class of one group":     {strings.Repeat("00 ", 10) + "11111111", [2]int{4, 0}},
		"only large groups":        {"0000000 00000000 1111111111 111111111", [2]int{7, 9}},
		"a scarce class":           {strings.Repeat("0 ", 16) + "01 01 01 01", [2]int{4, 0}},
		"five are not scarce":      {strings.Repeat("0 ", 20) + "1 1 1 1 1", [2]int{4, 1}},
		"all classes are small":    {"0 0 0 1 1 1", [2]int{1, 1}},
		"groups that were learned": {strings.Repeat("00! 11 ", 10), [2]int{0, 4}},
	} {
		all, got := units(c.units), [2]int{}
		for u, held := range grouping.HoldOut(all, 0.2, true) {
			for _, stratum := range all[u].Strata {
				if held {
					got[stratum]++
				}
			}
		}
		if got != c.want {
			t.Errorf("%s: %v are held out, want %v", name, got, c.want)
		}
	}
}

// A class goes unmeasured only if each of its groups has the last images that some class could learn.
func TestEveryClassIsMeasured(t *testing.T) {
	const classes = 4
	for seed := range uint64(2000) {
		r := random.New(random.PurposeTest, seed)
		below := func(n int) int { return int(r.Float64() * float64(n)) }
		all, counts := make([]grouping.Unit, 3+below(5)), make([][classes]int, 8)
		for class := range classes {
			first := below(len(all))
			for i := range 2 + below(2) {
				u, n := (first+i)%len(all), 3+below(20)
				all[u].Strata, counts[u][class] = append(all[u].Strata, slices.Repeat([]int{class}, n)...), n
			}
		}
		var units []grouping.Unit
		var kept [][classes]int
		for u, unit := range all {
			if unit.Key = fmt.Sprint(seed, u); len(unit.Strata) > 0 {
				units, kept = append(units, unit), append(kept, counts[u])
			}
		}
		var learned, measured [classes]int
		for u, held := range grouping.HoldOut(units, 0.2, true) {
			for class, n := range kept[u] {
				if held {
					measured[class] += n
				} else {
					learned[class] += n
				}
			}
		}
		for class := range classes {
			spare := func(count [classes]int) bool {
				return count[class] > 0 && !slices.ContainsFunc(subset.All(classes), func(c int) bool { return count[c] == learned[c] })
			}
			if learned[class] == 0 || measured[class] == 0 && slices.ContainsFunc(kept, spare) {
				t.Fatalf("seed %d: of the groups %v, %v are learned and %v held out", seed, kept, learned, measured)
			}
		}
	}
}

func TestHoldOutTakesManyGroups(t *testing.T) {
	all, groups := units(strings.Repeat(strings.Repeat("0", 90)+" 00 00 00 000 000 000 000 0000 0000 0000 ", 10)), 0
	for u, held := range grouping.HoldOut(all, 0.2, true) {
		if held && len(all[u].Strata) == 90 {
			t.Errorf("group %d is over a third of the held-out images", u)
		} else if held {
			groups++
		}
	}
	if groups < 60 {
		t.Errorf("only %d groups are held out", groups)
	}
}

func TestFolds(t *testing.T) {
	groups := []string{"a", "b", "", "a", "b", "", "only", "only", "only", "a"}
	labels := []int{0, 0, 0, 1, 1, 1, 2, 2, 0, -1}
	want := []int{0, 1, 2, 0, 1, 2, subset.Never, subset.Never, subset.Never, subset.Never}
	if got := grouping.Folds(groups, labels, 3); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestTurns(t *testing.T) {
	for want, groups := range map[string][]string{"[0 0 1 1]": {"a", "a", "", ""}, "[0 1 0 1]": nil} {
		if got := fmt.Sprint(grouping.Turns(groups, 4, 2)); got != want {
			t.Errorf("%q: %s, want %s", groups, got, want)
		}
	}
	if got := grouping.Turns([]string{"a", "a"}, 2, 2); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("one group: %v", got)
	}
}
