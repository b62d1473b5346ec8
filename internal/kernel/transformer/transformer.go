// Package transformer computes the blocks of frozen transformers: attention and MLP sublayers, each with its LayerNorm and residual sum.
package transformer

import "pupil/internal/kernel"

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
}

// MLP is y = x + Gain * Down(Act(Up(Norm(x)))), or with a Gate, Down(Act(Gate(Norm(x))) * Up(Norm(x))).
type MLP struct {
	Norm           Norm
	Up, Gate, Down Linear // there is no Gate if its Weight is nil
	Act            Activation
	Gain           []float32 // layer scale; may be nil
}

// Workspace is the scratch memory of layers. The zero value is ready. It belongs to one goroutine at a time.
type Workspace struct {
	Threads *kernel.Workspace // shares the work among goroutines; may be nil

	products                        kernel.Workspace
	normed, q, k, v, scores, output []float32
}
