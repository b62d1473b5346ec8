package newjob

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/internal/base/usage"
)

func TestTooManyClasses(t *testing.T) {
	for _, c := range []struct {
		images, classes int
		sorts, refused  bool
	}{{1e6, 20000, false, false}, {1e5, 20001, false, true}, {5e5, 2000, true, false}, {1e4, 2001, true, true}, {6e5, 2000, true, true}} {
		if err := checkClasses(c.images, c.classes, c.sorts); errors.Is(err, usage.Err) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestAffordHead(t *testing.T) {
	for _, c := range []struct {
		teacher        string
		classes        int
		minutes        float64
		stays, refused bool
	}{{"", 300, 0.1, true, false}, {"", 2000, 1, false, false}, {"", 2000, 5, true, false}, {"", 2001, 600, false, false}, {"mine", 2000, 1, true, false}, {"mine", 2001, 600, true, true}} {
		var notices []string
		w := recipe.Requirements{Head: true, Teacher: &recipe.Model{}, Pictures: recipe.Pictures{Train: 5 * c.classes, Classes: slices.Repeat([]int{5}, c.classes)}}
		err := quiet(t, Config{Teacher: c.teacher, Minutes: c.minutes}, &notices).affordHead(&w)
		if (err != nil) != c.refused || w.Head != c.stays || (w.Teacher != nil) != c.stays || (len(notices) == 0) != c.stays {
			t.Errorf("%+v: head %v, notices %q, %v", c, w.Head, notices, err)
		}
	}
}

func TestOnlyABareNameMeansOther(t *testing.T) {
	m := &maker{result: &Result{Classes: []string{"cat", "misc", "unknown", "Other", "none"}}}
	m.Notice, m.Descriptions = func(string) {}, map[string][]string{"unknown": {"blur", "darkness"}}
	w := recipe.Requirements{Pictures: recipe.Pictures{Classes: []int{0, 3, 0, 0, 0}}}
	m.readNames(&w)
	if w.Other != "Other" || w.Descriptions != "unknown=blur|darkness" || len(m.result.Warnings) != 1 {
		t.Errorf("other is %q, with the descriptions %q and the warnings %q", w.Other, w.Descriptions, m.result.Warnings)
	}
}

// TestSingleClass: it is refused, or with a teacher explained, and the advice needs no second class.
func TestSingleClass(t *testing.T) {
	m, w := pack(t, album(t, map[string][2]int{"good": {0, 6}}))
	if err := m.checkSingleClass(&w); !errors.Is(err, ErrUsage) || !strings.Contains(err.Error(), "worker fit-head") {
		t.Errorf("without a teacher: %v", err)
	}
	w.Teacher = &recipe.Model{}
	if err := m.checkSingleClass(&w); err != nil || !strings.Contains(strings.Join(m.result.Warnings, "\n"), "cannot classify") {
		t.Errorf("with a teacher: %q, %v", m.result.Warnings, err)
	}
}
