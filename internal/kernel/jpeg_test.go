package kernel_test

import (
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
)

// Package jpeg compares pixels with libjpeg's. Here implementations are compared with each other.

// TestInverseDCT includes coefficients that overflow, as a damaged file may have them.
func TestInverseDCT(t *testing.T) {
	sameEverywhere(t, "samples", func(a *arena) (all []uint8) {
		r, dst := random.New(random.PurposeTest, 1), output[uint8](a, 7*11+8)
		for trial := range 3000 {
			var block [64]int32
			for range 1 + trial%40 {
				block[r.IntN(1+r.IntN(64))] = int32(r.Uint32()) >> (trial % 29)
			}
			kernel.InverseDCT(&block, dst, 11)
			all = append(all, dst...)
		}
		return all
	})
}

func TestChroma(t *testing.T) {
	sameEverywhere(t, "pixels", func(a *arena) (all []uint8) {
		r := random.New(random.PurposeTest, 2)
		row := func(n int) []uint8 { return input[uint8](a, n, func() float64 { return float64(r.IntN(256)) }) }
		for _, n := range []int{1, 7, 8, 16, 17, 18, 33, 5000} {
			doubled, rgb := output[uint8](a, 2*(n-1)), output[uint8](a, 3*n)
			kernel.DoubleChroma(doubled, row(n), row(n))
			kernel.FromYCbCr(rgb, row(n), row(n), row(n))
			all = append(append(all, doubled...), rgb...)
		}
		return all
	})
}
