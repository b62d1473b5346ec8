// Package onnxgraph translates a convolutional network from an ONNX file into a graph.
//
// [Translate] gives all of a file's outputs for images of any height and width:
//
//	file, err := onnxfile.Decode(data, nil)
//	net, err := onnxgraph.Translate(file, 480, 640)
//	frozen, err := infer.Freeze(net.Graph, infer.FreezeConfig{})
//	scores, boxes := net.Outputs["cls_8"], net.Outputs["bbox_8"]
//	run, err := infer.New(frozen, infer.Config{Batch: 1, Values: []int{scores, boxes}})
//	err = run.Run(image)  // [480, 640, 3], in the range and order of colours that the file takes
//	m := run.Value(boxes) // its shape is net.Graph.Values[boxes], here [60, 80, 4]
//
// [NewModel] gives a network with features and logits, which can teach. [Model.Student] rewrites it for training.
//
// The file is read as for a single image, so its batch may be fixed or free. Whatever depends only on shapes and weights is computed once. Transpose,
// Reshape and their like only change how a value's elements are addressed, and cost a copy only where the next operator needs another order.
package onnxgraph
