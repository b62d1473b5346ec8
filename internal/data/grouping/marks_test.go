package grouping_test

import (
	"strconv"
	"testing"

	"pupil/internal/data/grouping"
)

func TestMarks(t *testing.T) {
	const own, strangers = 50, 20_000
	groups := []string{""}
	for i := range 3 * own {
		groups = append(groups, "p"+strconv.Itoa(i%own))
	}
	m, fitting := grouping.Mark("patient", groups), 0
	for i := range own + strangers {
		if has := m.Has("p" + strconv.Itoa(i)); i < own && !has {
			t.Errorf("patient %d is not recognised", i)
		} else if i >= own && has {
			fitting++
		}
	}
	if fitting < strangers/150 || fitting > strangers/75 {
		t.Errorf("%d of %d strangers fit", fitting, strangers)
	}
	if grouping.Mark("patient", []string{"", ""}) != nil || grouping.Mark("", groups) != nil {
		t.Error("images without groups have marks")
	}
}
