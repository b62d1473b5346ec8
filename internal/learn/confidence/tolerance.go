package confidence

import (
	"fmt"
	"math"

	"pupil/internal/base/plural"
	"pupil/internal/base/random/elementary"
)

// This file chooses the threshold at which a recall holds on new images.
//
// The threshold that finds 98% of the held-out examples finds fewer of the new ones every other time. So the threshold is a tolerance limit (Wilks 1941):
// it misses so few held-out examples that a true recall under the wanted one would seldom do as well.

// risk is the chance that the true recall is lower. The promise is one in ten, and the rest allows for the chance in the new images, and in the groups.
const risk = 0.05

// fewest is the least number of examples for any recall.
const fewest = 10

// Needed returns the number of independent examples that can show a recall, by all being found.
func Needed(recall float64) int {
	return max(fewest, int(math.Ceil(elementary.Log(risk)/elementary.Log(recall))))
}

// Least returns the number of examples from which a recall can be set at all, at the price of more false alarms. Objects get no such allowance,
// since the lowest threshold does not find them all.
func Least(recall float64, objects bool) int {
	if objects {
		return Needed(recall)
	}
	return max(fewest, Needed(recall)/10)
}

// misses returns how many of n independent examples a threshold may miss, or -1 if even none would not show the recall.
func misses(n, recall float64) int {
	logChance, logOdds := float64(n*elementary.Log(recall)), elementary.Log((1-recall)/recall)
	for missed, sum := 0.0, 0.0; ; missed++ { // The sum is that of the binomial distribution.
		if sum += elementary.Exp(max(logChance, -700)); sum > risk || missed >= n-1 {
			return int(missed) - 1
		}
		logChance += logOdds + elementary.Log((n-missed)/(missed+1))
	}
}

// needed is Needed for examples in the curve's groups.
func (c Curve) needed(recall float64) int {
	return int(math.Ceil(float64(Needed(recall)) * max(1, c.Effect)))
}

// shown is the inverse of misses: the recall that n independent examples show if so many are missed.
func shown(n float64, missed int) float64 {
	low, high := 0.0, 1.0
	for range 16 {
		if recall := (low + high) / 2; misses(n, recall) >= missed {
			low = recall
		} else {
			high = recall
		}
	}
	return low
}

// limit returns the highest threshold at which a recall holds.
func (c Curve) limit(recall float64) (limit float64, err error) {
	effect, objects := max(1, c.Effect), c.PerImage != nil
	worth := float64(c.Examples()) / effect
	allowed := misses(worth, recall)
	rank := func(missed int) int { return int(float64(missed+1)*effect) - 1 - c.Missed } // of the first example to find, among those with a score
	switch {
	case c.Examples() < Least(recall, objects) || allowed < 0 && objects:
		return 0, fmt.Errorf("a recall of %s takes about %d held-out examples of %.80q, and there are %d; label more, and run pupil calibrate on them",
			Percent(recall), c.needed(recall), c.Name, c.Examples())
	case allowed >= 0 && rank(allowed) >= 0:
		limit = float64(c.Positive[rank(allowed)]) - resolution
	case c.Missed > 0:
		return 0, fmt.Errorf("no threshold promises a recall of %s: even the lowest misses %d of the %s of %.80q; ask for less, or train a better model",
			Percent(recall), c.Missed, plural.Count(c.Examples(), "held-out example"), c.Name)
	default:
		limit, _ = c.extend(0, shown(worth, 0), recall)
	}

	// The hardest examples may be lost among the negative ones, and then say little. One that is a fifth of the way up can say more.
	if missed := int(worth / 5); missed > allowed && !objects && c.Missed == 0 {
		if other, passed := c.extend(rank(missed), shown(worth, missed), recall); float64(passed) >= fewest*effect {
			limit = max(limit, other)
		}
	}
	return limit, nil
}

// extend returns a threshold for a higher recall than the positive example of some rank shows, and how many negative examples stay below that.
//
// Towards lower scores, the positive examples can only become rarer among the negative ones. So a threshold that passes some share of the negative ones
// below that example misses at most the same share of the positive ones there.
func (c Curve) extend(rank int, shown, recall float64) (threshold float64, passed int) {
	threshold = float64(c.Positive[rank]) - resolution
	lower := below(c.Negative, threshold)
	if passed = int(min(1, (1-recall)/(1-shown)) * float64(lower)); passed < lower {
		threshold = float64(c.Negative[passed]) - resolution
	}
	return threshold, passed
}

// threshold is the limit, or a lower one towards the usual threshold where that costs no false alarm.
func (c Curve) threshold(recall, usual float64) (float64, error) {
	limit, err := c.limit(recall)
	if err != nil || limit <= usual {
		return limit, err
	}
	if n := below(c.Negative, limit); n > 0 && float64(c.Negative[n-1]) >= usual {
		return (limit + float64(c.Negative[n-1])) / 2, nil
	}
	return usual, nil
}
