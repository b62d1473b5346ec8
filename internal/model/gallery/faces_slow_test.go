//go:build slow && !race

package gallery_test

import (
	"fmt"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/gallery"
)

func TestThresholdForFaces(t *testing.T) {
	for _, p := range populations {
		for _, people := range []int{1, 2, 9, 40, 120} {
			g, named, passed := p.gallery(t, people, 3), 0, 0
			for i := range 400 {
				if a, _ := g.Identify(p.photograph(i%people, 10+i), 1); a.Identity == fmt.Sprint(i%people) {
					named++
				}
				if a, _ := g.Identify(p.photograph(1000+i, 0), 1); a.Known {
					passed++
				}
			}
			if named < 360 || passed > 10 || g.Threshold.Estimated != (people < 100) {
				t.Errorf("%v, %d people: of 400, %d are named, and %d strangers; %+v", p, people, named, passed, g.Threshold)
			}
		}
		g := p.gallery(t, 9, 3)
		usual := g.Threshold.Cosine
		if g.Calibrate(0.0001); g.Threshold.Cosine <= usual {
			t.Errorf("%v: a lower rate gives %v after %v", p, g.Threshold.Cosine, usual)
		}
		strangers := model.Features{Width: faceWidth}
		for i := range 200 {
			strangers.Add(model.Result{Label: -1, Pooled: p.photograph(1000+i, 0)})
		}
		if err := g.Choose(0.01, gallery.Others{Features: strangers, Unseen: true}); err != nil || g.Threshold.Estimated || g.Threshold.Measured != 200 || g.Threshold.Passed > 2 {
			t.Errorf("%v, with strangers: %+v, %v", p, g.Threshold, err)
		}
		if g := p.gallery(t, 1, 1); g.Threshold != nil {
			t.Errorf("one photograph gives %+v", g.Threshold)
		}
	}
}
