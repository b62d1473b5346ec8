package task

import (
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/random"
	"pupil/internal/learn/confidence"
)

// Bootstrap estimates half the 95% interval of a measure of some images, by drawing them with replacement. The measure is given how often each was
// drawn, and returns NaN if it has no value for them.
func Bootstrap(images int, measure func(times []int) float64) float64 {
	const rounds = 200
	var n, sum, squares float64
	times := make([]int, images)
	for round := range uint64(rounds) {
		clear(times)
		draws := random.New(random.PurposeReview, uint64(images), round)
		for range images {
			times[draws.IntN(images)]++
		}
		if v := measure(times); !math.IsNaN(v) {
			n, sum, squares = n+1, sum+v, squares+v*v
		}
	}
	if n < 2 || images < 2 {
		return 0
	}
	few := float64(images) / float64(images-1) // few images vary less among themselves than from new ones
	return 1.96 * few * math.Sqrt(max(0, (squares-sum*sum/n)/(n-1)))
}

// SetMargin takes the margin that independent images would have, and widens it for the groups that they are in.
func (s *Score) SetMargin(margin float64, g *confidence.Groups) {
	s.Groups, s.Effect = g.Count(), g.Effect()
	s.Margin = margin * math.Sqrt(s.Effect)
}

// Percent writes a share with its margin. One image has none.
func Percent(s Score) string {
	if s.Images < 2 {
		return fmt.Sprintf("%.1f%%", 100*s.Value)
	}
	return fmt.Sprintf("%.1f%% (± %.1f)", 100*s.Value, 100*s.Margin)
}

// Some lists the first of many items, for people.
func Some(items []string, most int) string {
	text := plain.Text(strings.Join(items[:min(most, len(items))], ", "))
	if len(items) > most {
		text += fmt.Sprintf(" and %d more", len(items)-most)
	}
	return text
}
