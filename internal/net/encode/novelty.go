package encode

import (
	"slices"

	"pupil/internal/net/novelty"
)

// Novelty is the name of the output that is above 1 for an image of something else.
const Novelty = "novelty"

// Refusal says how a file distinguishes images of something else. Its zero value leaves that out.
type Refusal struct {
	Detector *novelty.Detector
	Class    bool // by one more class, the last; else by one more output, the last
}

// Arithmetic writes operations on rows of float32 in a file's format, whose tensors are of type T. Each takes the name of its result.
type Arithmetic[T any] interface {
	Linear(name string, x T, weights, bias []float32) T // weights are [len(bias), width of x]
	Multiply(name string, x, y T) T
	Subtract(name string, x, y T) T
	Power(name string, x T, exponent float32) T
}

// Score writes novelty.Detector.Score of features [N, width], and returns it, [N, 1]. Sums are linear layers, since all runtimes have those.
func Score[T any](a Arithmetic[T], d *novelty.Detector, features T) T {
	squares := func(name string, x T, width int, plus float32) T {
		return a.Linear(name, a.Multiply(name+"/squares", x, x), slices.Repeat([]float32{1}, width), []float32{plus})
	}
	all := squares("novelty/all", features, d.Width, novelty.Epsilon)
	kept := squares("novelty/kept", a.Linear("novelty/projected", features, d.Directions(), make([]float32, d.Rank())), d.Rank(), 0)
	raw := a.Multiply("novelty/raw", a.Subtract("novelty/residual", all, kept), a.Power("novelty/factor", all, novelty.Power))
	return a.Linear(Novelty, raw, []float32{float32(1 / d.Limit)}, []float32{0})
}

// Logit writes the logit of the class for images of something else. It is so steep that this class has all of the probability or none, unless the
// score is within a few hundredths of 1.
func Logit[T any](a Arithmetic[T], score T) T {
	const slope = 1000
	return a.Linear("novelty/logit", score, []float32{slope}, []float32{-slope})
}
