package census_test

import (
	"testing"

	"pupil/internal/data/census"
	"pupil/internal/data/target"
)

func TestTargets(t *testing.T) {
	for want, got := range map[string]string{
		"4 images with numbers from -1 to 10, median 2.5, and 1 without a label": census.Targets(target.Number, nil, []string{"10", "", "-1", "2.5"}),
		"3 images with 2 tags: a (2), b (1), 1 with no tag, 1 with unknown tags": census.Targets(target.Tags, []string{"a", "b"},
			[]string{`{"yes":["a","b"]}`, `{"yes":[]}`, `{"yes":["a"],"unknown":["b"]}`}),
	} {
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
