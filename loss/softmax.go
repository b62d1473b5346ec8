package loss

import (
	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
)

const (
	floor    = 1e-12                // log x means log max(x, floor), with gradient 0 under it
	logFloor = -27.6310211159285482 // log(1e-12)
	lowest   = -0x1p1000            // stands for minus infinity where 0 times it must be 0
)

// floorLog returns log max(x, floor) for x of 0 or more.
func floorLog(x float64) float64 {
	if x < floor {
		return logFloor
	}
	return elementary.Log(x)
}

// softmaxes turns each run of width finite features in logP into log softmax(f / temperature), which is at least lowest, and writes the
// softmax to p, of the same length.
func softmaxes(p, logP []float64, width int, temperature float64) {
	var sums, logSums [64]float64 // of the runs that are done together
	for len(logP) > 0 {
		runs := min(len(sums), len(logP)/width)
		some, logs := p[:runs*width], logP[:runs*width]
		for n := range runs {
			run := logs[n*width:][:width]
			top := run[0]
			for _, v := range run[1:] {
				top = max(top, v)
			}
			for j, v := range run {
				run[j] = v - top
			}
		}
		if temperature != 1 {
			divide(logs, temperature)
		}
		for j, v := range logs {
			if v < lowest {
				logs[j] = lowest
			}
		}
		kernel.Exps(some, logs)
		for n := range runs {
			sum := 0.0
			for _, e := range some[n*width:][:width] {
				sum += e
			}
			sums[n] = sum
		}
		kernel.DivideRows(width, some, sums[:runs], some)
		kernel.Logs(logSums[:runs], sums[:runs], 1, 0)
		for n, logSum := range logSums[:runs] {
			run := logs[n*width:][:width]
			for j := range run {
				run[j] -= logSum
			}
		}
		p, logP = p[len(logs):], logP[len(logs):]
	}
}

// divide divides all of x.
func divide(x []float64, by float64) { kernel.DivideRows(len(x), x, []float64{by}, x) }

// logSoftmax replaces z by log softmax(z).
func logSoftmax(z []float64) {
	top := z[0]
	for _, v := range z[1:] {
		top = max(top, v)
	}
	sum := 0.0
	for j := range z {
		z[j] -= top
		sum += elementary.Exp(z[j])
	}
	logSum := elementary.Log(sum)
	for j := range z {
		z[j] -= logSum
	}
}
