package site

// This file compares how many of a site's images each class has got.

// Vanished reports whether a class has got next to nothing at a site, which is under a tenth of what the average class has. counts are those of all classes.
func Vanished(counts []int, class int) bool {
	const average = 10
	return average*len(counts)*counts[class] < total(counts)
}

// Lost returns the share of the classes that have vanished.
func Lost(counts []int) (share float64) {
	for class := range counts {
		if Vanished(counts, class) {
			share += 1 / float64(len(counts))
		}
	}
	return share
}

// Swallowed returns the share of a site's images that another head gives to the classes which have vanished from one's own counts.
func Swallowed(own, other []int) float64 {
	lost := 0
	for class := range own {
		if len(other) == len(own) && Vanished(own, class) && !Vanished(other, class) {
			lost += other[class] - own[class]
		}
	}
	return max(0, float64(lost)/float64(max(1, total(other))))
}

func total(counts []int) (sum int) {
	for _, n := range counts {
		sum += n
	}
	return sum
}
