// Package nn is the public interface to the image networks in internal/net, and reads and writes their weights.
//
// Names, shapes, order and layouts of parameters are torchvision's or timm's outside (Import, Export, config.json), so that a
// PyTorch checkpoint is a teacher here and a student is a checkpoint there. Inside, activations are NHWC and weights
// are [R, S, C, K] (dense), [R, S, C] (depthwise) and [C, K] (linear), in one flat vector that lanes, the optimiser
// and the ring share. A Network is the immutable description; a State is its numbers.
//
//	n, err := nn.New(arch.Config{Architecture: "mobilenet_v2_cifar", Width: 0.5, Outputs: 10, Size: 28, Channels: 1})
//	s := n.NewState()
//	n.Init(s, seed)
//	t, err := train.New(n.Graph(), s, train.Config{Batch: 16, Outputs: []graph.Output{graph.Logits}, Loss: criterion,
//		Gradients: gradients, Statistics: statistics, OnGradient: reduce})
//	err = t.Run(images)                          // gradients and batch statistics of one batch
//	n.UpdateRunning(s.Buffers, statistics)
//
// The caller's duties:
//
//  1. A Training and an Inference are used by one goroutine at a time. Several may share one State and run side by
//     side.
//  2. State.Params must not change while a Run that reads it is under way, and must stay the same slice.
//  3. The criterion and OnGradient run on the graph's goroutine. The criterion may block; nothing else computes
//     meanwhile.
//  4. A run may share its work with other goroutines (Places), which have ended when it returns. No bit depends on them.
//  5. A Frozen network has the weights of the moment when it was made. It may be shared; an Inference may not.
//
// Where it differs from torchvision: dropout in classifiers is left out (p = 0), since a student learns from soft
// targets and a step must be a function of its inputs; inputs may have one channel; a network may have a projection.
package nn
