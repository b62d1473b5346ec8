// Scaling prints the time that the network needs for an all-reduce with up to 1,000 workers, for docs/benchmarks.md.
package main

import (
	"fmt"
	"math"
	"strings"

	"pupil/allreduce"
	"pupil/allreduce/internal/frame"
	"pupil/allreduce/internal/machine"
)

const (
	vector  = 14e6  // bytes of int32 that are summed
	latency = 50e-6 // seconds between two machines of one hall
	done    = frame.HeaderSize + 33
)

// summed is how many bytes a worker sends for one sum, and how many seconds links of so many Gbit/s allow for it. The vector is cut
// into k chunks, m = k/N (rounded up) of each rank. A chunk makes 2(N-1) hops, and is back at its origin after N, which then starts
// another; each rank has w of them on their way, in q = m/w turns (rounded up). t is the time of a link for a chunk, L its latency.
// The sum takes as long as the links are busy, or as the chunks are on their way:
//
//	         links                      ways
//	mesh     2(N-1) m t + L             (2(N-1) + (q-1)N) (t + L) + (w-1) t
//	broker   2(N-1) k t + t + 2L        (2(N-1) + (q-1)N) (2t + 2L) + (Nw-1) t
//
// The commit follows: a message of each rank to each other one.
func summed(ranks int, gigabits float64, broker bool) (bytes, seconds float64) {
	c := allreduce.Config{Size: ranks}.WithDefaults()
	size := machine.ChunkSize(vector, frame.Int32, ranks, c.ChunkBytes)
	rate, n, k := gigabits*1e9/8, float64(ranks), math.Ceil(vector/float64(size))
	t := float64(size+frame.HeaderSize) / rate
	m := math.Ceil(k / n)
	w := math.Min(m, float64(c.Window))
	hops := 2*(n-1) + (math.Ceil(m/w)-1)*n
	bytes = 2 * (n - 1) * m * t * rate
	if broker {
		return bytes, math.Max(2*(n-1)*k*t+t+2*latency, hops*(2*t+2*latency)+(math.Min(n*w, k)-1)*t) + n*(n-1)*done/rate + 2*latency
	}
	return bytes, math.Max(2*(n-1)*m*t+latency, hops*(t+latency)+(w-1)*t) + (n-1)*done/rate + latency
}

// table is what the formula gives for a ring with all defaults, in Markdown.
func table() string {
	var rows strings.Builder
	for _, n := range []int{2, 4, 16, 64, 256, 1000} {
		bytes, _ := summed(n, 1, false)
		fmt.Fprintf(&rows, "| %d | %.0f MB |", n, bytes/1e6)
		for _, c := range []struct {
			gigabits float64
			broker   bool
		}{{1, false}, {10, false}, {100, false}, {10, true}} {
			_, seconds := summed(n, c.gigabits, c.broker)
			digits := 0
			if seconds < 0.00995 {
				digits = 1
			}
			fmt.Fprintf(&rows, " %.*f ms |", digits, 1e3*seconds)
		}
		rows.WriteString("\n")
	}
	return rows.String()
}

func main() { fmt.Print(table()) }
