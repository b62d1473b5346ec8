// Package kernel computes what image networks are made of: matrix products, convolutions, batch norm, activations and
// pooling, forward and backward; the fixed-point conversions of sums that cross lanes; and the arithmetic on pixels that
// decodes a JPEG and makes a view of it.
//
// # Data
//
// All tensors are float32 slices without gaps. Images are NHWC: [image, row, column, channel], the channel running
// fastest. Weights of a dense convolution are [R, S, C, K] (filter row, filter column, input channel, output channel),
// those of a depthwise convolution [R, S, C]. Matrices are row-major with a stride (the lda, ldb and ldc of BLAS).
//
// # Duties of the caller
//
//  1. Shapes are checked before a kernel is called: kernels return no errors. A slice too short for its shape is a
//     broken invariant and panics before anything is written; a longer one is used up to the length needed.
//  2. Outputs may not overlap inputs, unless the function's comment allows it.
//  3. A [Workspace] belongs to one goroutine at a time. Functions are otherwise pure and run on the calling goroutine. If the
//     workspace is shared ([Workspace.Share]) others help; they have ended after [Workspace.Join].
//  4. Select, where it is used, is called before the first kernel.
//
// # Layers of a frozen network
//
// Their weights are arranged once, by [Pack], [PackConv], or [PackWinograd] where [Conv.WinogradPays], and
// [GemmPacked], [ConvForwardPacked] and [DepthwiseForwardThen] write a layer's output once, with its shift, residual and
// activation. [Quantize] and [ConvForwardQuantized] do the same in integers. [BottleneckForward] does three layers at once, and
// [GroupsForward] a convolution in groups of few channels.
//
// # Layers in training
//
// What a batch norm gives need not be in memory where convolutions alone read it. [ConvForwardNorm] and
// [DepthwiseForwardNorm] gather the [Moments] of their output; [Moments.Norm] makes a [Norm] of them, which the next
// layer's functions apply to that output as they read. Backward, a [NormGradient] gathers the sums of a norm's backward
// pass, and [ConvBackward] and [DepthwiseBackward] do all of a convolution's in one pass over its tensors: they make the
// gradient of its output as they read it, give that of the weights, and hand that of the input, through the norm before,
// to the next NormGradient. Geometries that are not [Conv.Fused] have functions for each part, with Norm in their names.
// Between norms with fixed statistics, a [Sandwich] does the work of both for a depthwise convolution.
// [Norm.Bias] makes a norm of a bias with its activation, for networks whose norms are folded.
// [WinogradForwardNorm] and its like compute 3 x 3 convolutions by Winograd's algorithm, whose filters are transformed again in each step.
//
// # Exactness
//
// There are four implementations: "generic" (plain Go, and NEON on arm64 where that gives the same bits), and the assembly that the
// program in _gen writes: "avx2" for amd64 with AVX2 and FMA, "avx512" for what takes most time there, and "neon" for arm64. See
// [Select]. Each is deterministic: the same
// arguments give the same bits, on every machine that runs the same implementation, whatever a Workspace was used for
// before, and however many goroutines shared it. The last three give the same bits, see [Class]; the plain Go differs
// from them in the last ones, because it rounds after a multiplication and they do not. Sums run in a fixed order that depends
// on shapes only, and a row of a product or an image of a convolution does not depend on how many others there are
// (weight gradients, which sum over images, excepted). Reductions over pixels are float64 where one value per channel
// results (pooling, bias gradients; batch norm, of float32 sums of four pixels each), and blocked float32 in weight gradients.
//
// Once a Workspace has grown to the shapes in use, no function allocates.
package kernel
