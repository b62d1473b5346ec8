package patches

import (
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// Components returns a Head whose outputs are the first n principal components of a sample of patches, [patches, width]. Each has the mean 0 and the
// deviation 1 on the sample. If the sample spans fewer directions, the last outputs are always 0.
//
// The axes come from orthogonal iteration on the covariance, so those of nearly equal variance may stay mixed.
func Components(sample []float32, width, n int) *Head { return components(sample, width, n, 50) }

func components(sample []float32, width, n, iterations int) *Head {
	const noise = 1e-6 // of the first component's variance
	patches, mean, centred := len(sample)/width, vector.Flat(sample, width).Mean(), slices.Clone(sample)
	for i := range centred {
		centred[i] -= mean[i%width]
	}
	scatter, ws := make([]float32, width*width), new(kernel.Workspace)
	kernel.Gemm(true, false, width, width, patches, centred, width, centred, width, false, scatter, width, ws)

	var axes []float32
	products, r := make([]float32, min(n, width)*width), random.New(random.PurposeLook, 2) // of the axes and the scatter
	for i := range products {
		products[i] = float32(r.Normal())
	}
	for range iterations {
		axes = vector.Orthonormal(products, width)
		products = products[:len(axes)]
		kernel.Gemm(false, false, len(axes)/width, width, width, axes, width, scatter, width, false, products, width, ws)
	}

	h := &Head{Weights: make([]float32, n*width), Bias: make([]float32, n)}
	variance := func(k int) float64 { return vector.Dot(axes[k*width:][:width], products[k*width:]) / float64(patches) }
	for k := 0; k < len(axes)/width && variance(k) > noise*variance(0); k++ {
		weights, deviation := h.Weights[k*width:][:width], float32(math.Sqrt(variance(k)))
		for j := range weights {
			weights[j] = axes[k*width+j] / deviation
		}
		h.Bias[k] = -float32(vector.Dot(weights, mean))
	}
	return h
}
