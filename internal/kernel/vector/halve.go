package vector

// AppendHalved appends the means of the blocks of 2 x 2 pixels of some images, [n, size, size, channels].
func AppendHalved(to, images []float32, size, channels int) []float32 {
	for row := size * channels; len(images) > 0; images = images[2*row:] {
		upper, lower := images[:row], images[row:2*row]
		for pixel := 0; pixel < row; pixel += 2 * channels {
			for left := pixel; left < pixel+channels; left++ {
				to = append(to, (upper[left]+upper[left+channels]+lower[left]+lower[left+channels])/4)
			}
		}
	}
	return to
}
