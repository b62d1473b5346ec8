package site_test

import (
	"math"
	"testing"

	"pupil/internal/data/site"
)

func TestSwallowed(t *testing.T) {
	for name, c := range map[string]struct {
		own, other      []int
		lost, swallowed float64
	}{
		"all classes":        {[]int{30, 30, 30, 10}, []int{25, 25, 25, 25}, 0, 0},
		"a swallowed class":  {[]int{25, 25, 49, 1}, []int{25, 25, 25, 25}, 0.25, 0.24},
		"an absent class":    {[]int{40, 30, 30, 0}, []int{38, 30, 30, 2}, 0.25, 0},
		"the other loses it": {[]int{25, 25, 25, 25}, []int{25, 25, 50, 0}, 0, 0},
		"no other head":      {[]int{50, 50, 0, 0}, nil, 0.5, 0},
		"no head":            {nil, []int{50, 50}, 0, 0},
	} {
		if lost, swallowed := site.Lost(c.own), site.Swallowed(c.own, c.other); lost != c.lost || math.Abs(swallowed-c.swallowed) > 1e-9 {
			t.Errorf("%s: %v of the classes are lost, and %v of the images swallowed", name, lost, swallowed)
		}
	}
}
