package parallel

import "math"

// Teams divides some threads among so many images. Where the images are few, as in a shard on a large machine, several threads share each.
func Teams(threads, images int) (count, each int) {
	const shared = 0.9 // of an image's work
	best := math.Inf(1)
	for size := 1; size <= max(1, threads); size++ {
		n := max(1, min(images, threads/size))
		if time := float64((images+n-1)/n) * (1 - shared + shared/float64(size)); time < 0.9*best {
			best, count, each = time, n, size
		}
	}
	return count, each
}
