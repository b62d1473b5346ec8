// Package train computes the gradients of a graph, with gorgonia operations of our own over internal/kernel.
//
// A training graph is built once: the forward operations, the loss operation that calls the criterion, and gradient
// operations that gorgonia's symbolic differentiation asks of each forward operation. They run in the order in which
// they were made, so that backward goes through the parameters from the last to the first, and a gradient can travel
// while the next one is computed. The order being fixed, the place of each activation and gradient in one slice is
// planned when the graph is built, by the operations that touch it first and last: a run allocates none of them.
//
// A batch norm's sums are gathered by the convolution before it, while that writes. Where one pointwise or depthwise
// convolution alone reads the norm's output, this is never in memory: the convolution applies the norm as it reads, and
// its data gradient continues through the activation and gathers the sums of the norm's backward pass. Such convolutions
// make both their gradients at once, and that of their own output as they read it. Of a convolution
// with its batch norm the backward pass keeps what the convolution gave; where a later convolution needs the norm's
// output for its weight gradient, the norm is applied again as that is read.
//
// With frozen statistics, frozen stages are computed by package infer (see prefix), and a depthwise layer takes over the norms
// on both its sides (see sandwich).
//
// In a network whose norms are folded, a convolution's bias and the activation that follows, also a PReLU or a SiLU, take the place of a norm
// with frozen statistics.
//
// A criterion sees one output or several: logits, pooled features, and a projection of them or of the last feature map. The pooled
// features feed the classifier, the projection and the criterion; the three gradients are summed in a fixed order.
package train
