package partition_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/data/classname"
	"pupil/internal/data/partition"
)

func TestLabelsFindTheOldClasses(t *testing.T) {
	old := []string{"cat", "sea_lion", "a", "b", "car", "truck"}
	var aliases []classname.Alias
	for pair := range strings.FieldsSeq("c1=cat B=b vehicle=car vehicle=truck car=truck f=fox") {
		label, class, _ := strings.Cut(pair, "=")
		aliases = append(aliases, classname.Alias{Label: label, Class: class})
	}
	for _, c := range []struct{ given, rename, want string }{
		{"Cat,Sea lion,fox", "", "map[Cat:cat Sea lion:sea_lion] map[]"},
		{"A,B", "", "map[B:b] map[]"},
		{"c1,car,f", "", "map[c1:cat] map[]"},
		{"vehicle", "", "map[] map[vehicle:[car truck]]"},
		{"vehicle,Cat,c1", "vehicle=car Cat=Cat", "map[Cat:Cat c1:cat vehicle:car] map[]"},
		{"c1", "cat=c1", `the images have no label "cat", only c1`},
		{"c1", "c1", `"c1" is not LABEL=CLASS, such as Feline=cat`},
	} {
		given := strings.Split(c.given, ",")
		r, err := partition.ParseRenames(strings.Fields(c.rename), given)
		got := fmt.Sprint(err)
		if err == nil {
			merged := r.Recognise(old, given, aliases)
			got = fmt.Sprint(r, merged)
		}
		if got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
