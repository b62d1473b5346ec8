package partition_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
)

func TestSeparateTags(t *testing.T) {
	tagged := func() *dataset.Source {
		return &dataset.Source{Task: "tags", Classes: []string{"sea", "2019"}, Images: []dataset.Image{
			{Name: "a", Label: -1, Target: `{"yes":["2019","sea"]}`}, {Name: "b", Label: -1, Target: `{"yes":[]}`}, {Name: "c", Label: -1},
		}}
	}
	for _, c := range []struct {
		named, dropped []string
		targets        string
	}{
		{nil, nil, `{"yes":["2019","sea"]} {"yes":[]}`},
		{[]string{"trees", "sea"}, []string{"2019"}, `{"yes":["sea"],"unknown":["trees"]} {"yes":[],"unknown":["trees"]}`},
		{[]string{"trees"}, []string{"sea", "2019"}, ""},
	} {
		s := tagged()
		unlabelled, dropped, err := partition.Separate(s, c.named, false)
		var targets []string
		for _, image := range s.Images {
			targets = append(targets, image.Target)
		}
		if err != nil || strings.Join(targets, " ") != c.targets || len(targets)+len(unlabelled) != 3 || !slices.Equal(dropped, c.dropped) {
			t.Errorf("%q: targets %q, %d unlabelled, dropped %q, %v", c.named, targets, len(unlabelled), dropped, err)
		}
	}
}

func TestNothingToLearn(t *testing.T) {
	for want, s := range map[string]*dataset.Source{
		"no image has a tag":    {Task: "tags"},
		"two different numbers": {Task: "number", Classes: []string{"3"}},
	} {
		if _, _, err := partition.Separate(s, nil, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", s.Task, err)
		}
	}
}
