// Package export writes students for other programs: as ONNX, TensorFlow Lite, a web page or safetensors. It chooses the passes
// and the metadata; the writers are in internal/net.
//
//	data, err := export.ONNX(network, state, export.Config{Model: config, Student: digest, Fold: true, Own: true})
//
// An ONNX file has opset 17. Its input is images, float32 [N, channels, size, size] with any N, in 0..1 and normalised as
// the metadata say; its outputs are features [N, width] and, with a classifier, logits and probabilities [N, classes].
// A student for masks or boxes takes the shape of [Config.Input]. It gives probabilities [N, classes, height, width] and mask, or for the K boxes
// of all images boxes [K, 4], scores, classes and batch [K]; and then the logits of its decoder.
// A [Cascade] has a second input for its teacher.
// Everything that a program needs to prepare images is in the file's metadata.
package export
