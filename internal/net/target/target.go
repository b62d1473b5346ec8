// Package target lists the programs that students are exported for. Both programs read it.
package target

// Target is a program, or a kind of programs.
type Target struct {
	Name   string // as a user names it
	About  string // what it is
	Ending string // of its file; "": it is a folder
}

// YOLO names the target that takes only students for boxes.
const YOLO = "yolo"

// All are the targets.
var All = []Target{
	{"opencv", "OpenCV's dnn module, 4.6 or later", ".onnx"},
	{YOLO, "boxes in YOLOv8's layout: Frigate, Ultralytics, OpenCV, X-AnyLabeling", ".onnx"},
	{"photoprism", "PhotoPrism's labels", ".onnx"},
	{"onnxruntime", "ONNX Runtime in apps and web pages: uint8 [N, size, size, channels]", ".onnx"},
	{"micro", "TensorFlow Lite Micro and NPUs: an integer network, its C array and an example", ""},
	{"tflite", "TensorFlow Lite (LiteRT): Android, iOS, Frigate's classifiers", ".tflite"},
	{"browser", "a web page that classifies images or the camera's view, without a server", ""},
}
