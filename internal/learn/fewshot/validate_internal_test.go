package fewshot

import (
	"fmt"
	"math"
	"testing"

	"pupil/internal/base/random"
)

// A group's images are alike, and its label is arbitrary. Only a fold that divides a group can predict it.
func TestFoldsKeepGroups(t *testing.T) {
	const groups, each = 40, 5
	p, names, targets := Problem{Width: 64, Classes: 2}, []string{}, []float32{}
	for i := range groups * each {
		centre, noise := random.New(random.PurposeTest, 1, uint64(i%groups)), random.New(random.PurposeTest, 2, uint64(i))
		for range p.Width {
			p.Features = append(p.Features, float32(centre.Normal()+0.1*noise.Normal()))
		}
		p.Labels, names, targets = append(p.Labels, i%2), append(names, fmt.Sprint(i%groups)), append(targets, float32(i%2))
	}
	for _, p.Groups = range [][]string{nil, names} {
		share, tried, err := Validate(t.Context(), p)
		if err != nil || tried != groups*each || share > 0.8 != (p.Groups == nil) {
			t.Errorf("with %d groups: %v of %d, %v", len(p.Groups), share, tried, err)
		}
		numbers := p
		numbers.Labels = make([]int, len(targets))
		r, err := NewRegression(t.Context(), numbers, false)
		if err != nil {
			t.Fatal(err)
		}
		off := 0.0
		for i, y := range r.LeaveOneOut(targets, 1) {
			off += math.Abs(float64(y-targets[i])) / float64(len(targets))
		}
		if off < 0.3 != (p.Groups == nil) {
			t.Errorf("with %d groups, the mean error is %v", len(p.Groups), off)
		}
	}
}
