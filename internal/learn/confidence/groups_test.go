package confidence_test

import (
	"fmt"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/confidence"
)

func TestImagesOnTheirOwnCountInFull(t *testing.T) {
	var g confidence.Groups
	for i := range 50 {
		g.Add("", float64(i%2))
		g.Add(fmt.Sprint(i), 1)
	}
	if g.Effect() != 1 || g.Count() != 0 {
		t.Errorf("an effect of %g in %d groups", g.Effect(), g.Count())
	}
}

func TestGroupsThatFareAlikeCountOnce(t *testing.T) {
	var g confidence.Groups
	for i := range 200 {
		g.Add(fmt.Sprint(i%10), float64(i%2))
	}
	if worth := confidence.Worth(200, g.Effect()); worth != 10 || g.Count() != 10 {
		t.Errorf("%d groups are worth %d images", g.Count(), worth)
	}
}

// Some groups are hard, and the others easy. The interval must contain the accuracy over all groups.
func TestAnIntervalHoldsForNewGroups(t *testing.T) {
	const draws = 500
	for _, c := range []struct {
		groups, size      int
		share, hard, easy float64
	}{{5, 40, 0.3, 0.4, 0.95}, {10, 20, 0.15, 0.1, 0.97}, {10, 20, 0.5, 0.7, 0.9}, {30, 6, 0.2, 0.2, 0.95}, {100, 2, 0.3, 0, 1}} {
		truth, held := c.share*c.hard+(1-c.share)*c.easy, 0
		r := random.New(random.PurposeTest, uint64(c.groups))
		for range draws {
			var g confidence.Groups
			right, n := 0.0, c.groups*c.size
			for group := range c.groups {
				chance := map[bool]float64{true: c.hard, false: c.easy}[r.Float64() < c.share]
				for range c.size {
					value := map[bool]float64{true: 1}[r.Float64() < chance]
					g.Add(fmt.Sprint(group), value)
					right += value
				}
			}
			if low, high := confidence.Interval(right/float64(n), confidence.Worth(n, g.Effect())); low <= truth && truth <= high {
				held++
			}
		}
		if t.Logf("%+v: %d", c, held); held < draws*8/10 {
			t.Errorf("%+v: the interval holds in %d of %d draws", c, held, draws)
		}
	}
}
