// Package inspect reports a network's layers, their cost, and the memory needed for training and inference.
//
//	r, err := inspect.Of(network, inspect.Config{Batch: 16, Outputs: []nn.Output{nn.Logits}})
//	err = r.Print(os.Stdout)
//
// Nothing is trained and no activations are allocated: the figures come from the graphs' memory plans. They exclude the kernels' scratch memory, the
// images and the program itself.
package inspect
