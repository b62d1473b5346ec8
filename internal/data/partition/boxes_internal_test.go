package partition

import (
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

func TestBoxesNeedAnObject(t *testing.T) {
	one := target.Box{Class: "a", Box: target.Rect{0, 0, 1, 1}}
	crowd := one
	crowd.Crowd = true
	for name, boxes := range map[string][]target.Box{"nothing": nil, "a crowd": {crowd}, "an object": {crowd, one}} {
		s := &dataset.Source{Task: target.Boxes, Classes: []string{"a"}, Images: []dataset.Image{{Target: target.Objects{Boxes: boxes}.Encode()}}}
		if _, _, err := separateTargets(s, nil); (err == nil) != (name == "an object") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
