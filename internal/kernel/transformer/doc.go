// Package transformer computes the blocks of frozen transformers: attention and MLP sublayers, each with its LayerNorm and its residual sum.
//
// # Layout
//
// Inputs and outputs are [tokens, width]. Inside a sublayer tokens are in the lanes of the vector registers, in strips of 16: [strip, channel, 16].
// Weights are then the operand that products broadcast, so float32 reads them in place, in PyTorch's layout and at any alignment: they may be a
// read-only mapping of their file. LayerNorm, softmax and quantization need no sums across lanes. Memory is linear in the number of tokens.
//
// # Exactness
//
// The implementation is that of [kernel.Name]. "avx2", "avx512" and "neon" give the same bits, with or without VNNI; "generic" differs in the last ones. An
// image's result does not depend on the batch, on the number of goroutines, or on what a [Workspace] was used for before. Exponentials and activations
// are within 2e-7.
//
// Quantized layers multiply their weights in int8, and with [CoarseInt8] attention's scores too; int8.go has the method. They need no calibration data, and take
// about a third of the memory of the float32 weights in addition to these. With "generic" they compute in float32, which is faster there.
//
// As in package kernel, a wrong shape is a broken invariant, and panics before anything is written. Once a Workspace has grown to the shapes in use, a
// pass on one goroutine allocates nothing.
package transformer
