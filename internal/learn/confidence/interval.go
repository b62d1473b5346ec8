package confidence

import "math"

// z95 is the normal quantile of a 95% interval.
const z95 = 1.96

// Interval is the 95% interval (Wilson 1927) of a share that was measured on n images.
func Interval(share float64, n int) (low, high float64) {
	middle, margin := (share*float64(n)+z95*z95/2)/(float64(n)+z95*z95), Margin(share, n)
	return max(0, middle-margin), min(1, middle+margin)
}

// Margin is half the width of Interval.
func Margin(share float64, n int) float64 {
	if n < 1 {
		return 1
	}
	count := float64(n)
	return z95 / (1 + z95*z95/count) * math.Sqrt(share*(1-share)/count+z95*z95/(4*count*count))
}

// ToShow returns the share that some images must show for its Interval to begin at a goal, given another share of them whose interval begins at low. The
// result is above 1 if they are too few.
func ToShow(goal, share, low float64) float64 {
	const least = 1e-6
	low = min(max(low, least), 1-least)
	return goal + max(least, share-low)*math.Sqrt(goal*(1-goal)/(low*(1-low)))
}
