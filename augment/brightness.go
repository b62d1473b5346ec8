package augment

// drawFactor returns the factor of a view, uniform in [max(0, 1-b), 1+b].
func drawFactor(b float64, key Key) float32 {
	return float32(key.stream(opBrightness).Uniform(max(0, 1-b), 1+b))
}
