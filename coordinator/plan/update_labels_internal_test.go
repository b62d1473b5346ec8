package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/lineage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// recognised returns a source as the update of a student for cat and dog reads it.
func recognised(t *testing.T, c Config, s *dataset.Source) error {
	c.Update = &Update{}
	parent := &lineage.Parent{}
	parent.Config.Classes = []string{"cat", "dog"}
	v := &surveyor{planner: newStages(t, c).planner, survey: &survey{task: s.Task, update: &continuation{parent: parent}}}
	return v.recogniseClasses(dataset.Parts{s})
}

func TestUpdateRenamesEachKindOfLabel(t *testing.T) {
	box := func(class string) string {
		return target.Objects{Boxes: []target.Box{{Class: class, Box: target.Rect{0, 0, 1, 1}}}}.Encode()
	}
	mask := func(pixels []uint8, classes ...string) string {
		return target.Mask{Width: 3, Height: 1, Classes: classes, Pixels: pixels}.Encode()
	}
	for task, c := range map[string][2]dataset.Image{
		"":           {{Label: 2}, {Label: 0}},
		target.Tags:  {{Label: -1, Target: `{"yes":["CAT","Cat"],"unknown":["d"]}`}, {Label: -1, Target: `{"yes":["cat"],"unknown":["dog"]}`}},
		target.Boxes: {{Label: -1, Target: box("d")}, {Label: -1, Target: box("dog")}},
		target.Masks: {{Label: -1, Target: mask([]uint8{0, 1, 2}, "Cat", "d", "CAT")}, {Label: -1, Target: mask([]uint8{0, 1, 0}, "cat", "dog")}},
	} {
		s := &dataset.Source{Task: task, Classes: []string{"Cat", "d", "CAT"}, Images: []dataset.Image{c[0]}, Aliases: []classname.Alias{{Label: "d", Class: "dog"}}}
		if err := recognised(t, Config{}, s); err != nil || !slices.Equal(s.Classes, []string{"cat", "dog"}) || s.Images[0].Label != c[1].Label || s.Images[0].Target != c[1].Target {
			t.Errorf("%s: %v, %+v, %v", task, s.Classes, s.Images[0], err)
		}
	}
}

func TestUpdateStopsAtDoubtfulAliases(t *testing.T) {
	const export = "classes in export.json (Label Studio)"
	pets := []classname.Alias{{Label: "pet", Class: "cat"}, {Label: "pet", Class: "dog"}}
	for _, c := range []struct {
		config         Config
		layout, labels string
		want           string
	}{
		{Config{}, export, "c d", "if these are aliases"},
		{Config{}, export, "pet fox", "stands for several"},
		{Config{Rename: []string{"c=cat", "d=dog"}}, export, "c d", "[cat dog] <nil>"},
		{Config{Assume: "intended"}, export, "c d", "[c d] <nil>"},
		{Config{}, export, "fox", "[fox] <nil>"},
		{Config{}, export, "Dog fox owl", "[dog fox owl] <nil>"},
		{Config{}, "folders", "fox owl", "[fox owl] <nil>"},
	} {
		s := &dataset.Source{Layout: c.layout, Classes: strings.Fields(c.labels), Aliases: pets}
		if err := recognised(t, c.config, s); !strings.Contains(fmt.Sprint(s.Classes, err), c.want) {
			t.Errorf("%s in %s: %v, %v; want %s", c.labels, c.layout, s.Classes, err, c.want)
		}
	}
}
