package verdict

import (
	"fmt"
	"slices"

	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
)

// Worst returns the class that is most surely far under the others, or nil if the images show none.
func Worst(recalls []wire.Recall) (worst *wire.Recall) {
	const far, misses = 0.2, 3 // among many classes, some have fewer misses by chance
	var all wire.Recall
	for _, r := range recalls {
		all.Right, all.Of = all.Right+r.Right, all.Of+r.Of
	}
	lowest := 1.0
	for i, r := range recalls {
		others := recall(wire.Recall{Right: all.Right - r.Right, Of: all.Of - r.Of})
		if _, high := confidence.Interval(recall(r), r.Of); r.Of-r.Right >= misses && recall(r) < others-far && high < min(others, lowest) {
			worst, lowest = &recalls[i], high
		}
	}
	return worst
}

// worstClass says how much of a class is missed, and what it is taken for if that is among the frequent confusions. It returns nil for nil.
func worstClass(r *wire.Recall, confused []wire.Confusion) []string {
	if r == nil {
		return nil
	}
	text := fmt.Sprintf("It misses %s of %s (%d of %d images)", percent(1-recall(*r)), Plain(r.Class), r.Of-r.Right, r.Of)
	if at := slices.IndexFunc(confused, func(c wire.Confusion) bool { return c.Class == r.Class }); at >= 0 {
		text += ", and most often takes them for " + Plain(confused[at].TakenFor)
	}
	return []string{text + "."}
}
