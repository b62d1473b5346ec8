package optim

import (
	"math"
	"slices"

	"pupil/internal/kernel"
)

// block is the length of the parts whose sums Norm adds: a fixed number, so that threads can share them.
const block = 1 << 16

// Norm is the Euclidean norm of a vector, 0 for an empty one. It is finite if and only if every element is: the square
// of a float32 is exact in float64, and a sum of them cannot overflow.
//
// Its order is fixed: in each block of 65536 elements four sums run side by side, sum k over the elements k, k+4, k+8
// and so on; what is left of the last block goes to sum 0; a block gives (sum 0 + sum 1) + (sum 2 + sum 3), and blocks
// are added one after the other. The relative error is under (16384 + blocks) * 2^-53.
func Norm(x []float32) float64 {
	total := 0.0
	for part := range slices.Chunk(x, block) {
		total += kernel.SumSquares(part)
	}
	return math.Sqrt(total)
}

// ClipNorm scales gradients, in place, so that their global norm is at most about bound, and returns the norm that they
// had (Pascanu, Mikolov and Bengio, "On the difficulty of training recurrent neural networks", ICML 2013), in the form
// of PyTorch's clip_grad_norm_:
//
//	gradients = gradients * bound / (norm + 1e-6)      where this factor is below 1
//
// gradients are the sums over all lanes, of all parameters, so the norm does not depend on who ran which lane. It
// is taken in float64 (PyTorch: in float32). A norm that is not finite leaves the gradients as they are: the caller
// must look at what is returned. A bound of 0 only measures.
func ClipNorm(gradients []float32, bound float64) (norm float64) {
	norm = Norm(gradients)
	clip(gradients, norm, bound)
	return norm
}

// clip is ClipNorm for some of the gradients, where norm is that of all.
func clip(gradients []float32, norm, bound float64) {
	factor := bound / (norm + 1e-6)
	if !(bound > 0 && factor < 1) || math.IsInf(norm, 1) {
		return
	}
	f := float32(factor)
	for i, g := range gradients {
		gradients[i] = f * g
	}
}
