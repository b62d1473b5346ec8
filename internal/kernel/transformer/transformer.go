package transformer

import "fmt"

// Linear is y = Weight x + Bias.
type Linear struct {
	In, Out int
	Weight  []float32 // [Out, In], PyTorch's layout
	Bias    []float32 // [Out]; may be nil
}

// Norm is a LayerNorm over len(Scale) channels.
type Norm struct {
	Scale, Shift []float32
	Epsilon      float32
}

// Activation is the nonlinearity of an MLP.
type Activation uint8

// The activations.
const (
	GELU      Activation = iota // x Φ(x), by the error function
	GELUTanh                    // its approximation by tanh
	QuickGELU                   // x sigmoid(1.702 x)
	SiLU                        // x sigmoid(x)
)

// Precision is the numbers that a layer multiplies. Where the kernels have no integers, all are Float32.
type Precision uint8

// The precisions; int8.go has their methods.
const (
	Float32    Precision = iota
	Int8                 // The products with weights are in int8.
	CoarseInt8           // They have fewer scales, and attention's scores are in int8 too.
)

// Attention is y = x + Gain * Out(attention(Query, Key, Value of Norm(x))), with scores scaled by 1/sqrt(head width).
type Attention struct {
	Norm                   Norm
	Query, Key, Value, Out Linear
	Gain                   []float32 // layer scale; may be nil
	Heads                  int
	Causal                 bool // a token attends to itself and those before it
	// Cos and Sin are the rotary positions [n, head width] of the last n tokens, or nil. A query or key v with the halves v1 and v2 becomes
	// v*cos + (-v2, v1)*sin.
	Cos, Sin []float32
	// Exact is how many of each image's first tokens a quantized layer computes in float32. It is meant for the class token and registers: the errors of
	// patches average out on their way into these, but their own do not.
	Exact int
}

// MLP is y = x + Gain * Down(Act(Up(Norm(x)))), or with a Gate, Down(Act(Gate(Norm(x))) * Up(Norm(x))).
type MLP struct {
	Norm           Norm
	Up, Gate, Down Linear // there is no Gate if its Weight is nil
	Act            Activation
	Gain           []float32 // layer scale; may be nil
	Exact          int       // as in [Attention], for [MLPLayer.ForwardImages]
}

// check panics unless the layer has the given shape.
func (l Linear) check(name string, in, out int) {
	if l.In != in || l.Out != out || in < 1 || out < 1 {
		panic(fmt.Sprintf("transformer: %s maps %d channels to %d, and should map %d to %d", name, l.In, l.Out, in, out))
	}
	checkLen(name, l.Weight, in*out)
	if l.Bias != nil {
		checkLen(name, l.Bias, out)
	}
}

// checkLen panics unless a slice has the length that its shape needs.
func checkLen(name string, v []float32, want int) {
	if len(v) < want {
		panic(fmt.Sprintf("transformer: %s has %d values, its shape needs %d", name, len(v), want))
	}
}
