// Package target lists the programs that students are exported for. Both programs read it.
package target

// Target is a program, or a kind of programs.
type Target struct {
	Name   string // as a user names it
	About  string // what it is
	Ending string // of its file; "": it is a folder
}

// All are the targets.
var All = []Target{
	{"opencv", "OpenCV's dnn module, 4.6 or later", ".onnx"},
	{"photoprism", "PhotoPrism's labels", ".onnx"},
	{"onnxruntime", "ONNX Runtime in apps and web pages: uint8 [N, size, size, channels]", ".onnx"},
	{"micro", "TensorFlow Lite Micro and NPUs: an integer network, its C array and an example", ""},
	{"tflite", "TensorFlow Lite (LiteRT): Android, iOS, Frigate", ".tflite"},
	{"browser", "a web page that classifies images or the camera's view, without a server", ""},
}
