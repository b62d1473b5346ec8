package plan

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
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
		m := newStages(t, Config{Teacher: c.teacher, Minutes: c.minutes}).count(slices.Repeat([]int{5}, c.classes)...)
		got, err := m.selector().affordHead(m.d.with(teaching{model: &recipe.Model{}, head: true}))
		if (err != nil) != c.refused || got.head != c.stays || (got.model != nil) != c.stays || (m.said() == "") != c.stays {
			t.Errorf("%+v: head %v, notices %q, %v", c, got.head, m.said(), err)
		}
	}
}

func TestOnlyABareNameMeansOther(t *testing.T) {
	m := newStages(t, Config{Descriptions: map[string][]string{"unknown": {"blur", "darkness"}}}).count(0, 3, 0, 0, 0)
	m.d.split.classes = []string{"cat", "misc", "unknown", "Other", "none"}
	n := m.selector().readNames(m.d)
	if n.other != "Other" || n.descriptions != "unknown=blur|darkness" || len(m.warnings) != 1 {
		t.Errorf("other is %q, with the descriptions %q and the warnings %q", n.other, n.descriptions, m.warnings)
	}
}

// TestSingleClass: it is refused, or with a teacher explained, and the advice needs no second class.
func TestSingleClass(t *testing.T) {
	m := packed(t, Config{Pictures: album(t, map[string][2]int{"good": {0, 6}})})
	if err := m.checkLearnable(m.d); err == nil || !strings.Contains(err.Error(), "pupil fit-head") {
		t.Errorf("without a teacher: %v", err)
	}
	m.d.teacher.model = &recipe.Model{}
	if err := m.checkLearnable(m.d); err != nil || !strings.Contains(strings.Join(m.warnings, "\n"), "cannot classify") {
		t.Errorf("with a teacher: %q, %v", m.warnings, err)
	}
}
