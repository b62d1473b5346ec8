package meshlink_test

import (
	"testing"

	"pupil/allreduce/linktest"
)

// BenchmarkReduceInt32 sums the default student's gradients over four ranks. Profile the ring with it.
func BenchmarkReduceInt32(b *testing.B) {
	b.Run("tls", func(b *testing.B) { linktest.Benchmark(b, open(b, 4), 14) })
	b.Run("plain", func(b *testing.B) { linktest.Benchmark(b, openPlain(b, 4), 14) })
}
