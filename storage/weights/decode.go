package weights

import (
	"bytes"
	"errors"
	"fmt"
	"path"

	"pupil/internal/net/onnxfile"
	"pupil/storage/archive"
	"pupil/storage/safetensors"
	"pupil/storage/torchfile"
)

// ErrFormat says that a file is none of weights. The error says what it is instead, where that can be determined.
var ErrFormat = errors.New("not a weights file")

// What Teachable Machine and Keras export besides what is read.
const (
	keras5         = "a Keras file (HDF5), which is not supported; export the network for TensorFlow.js (in Teachable Machine: Export Model, Tensorflow.js, Download)"
	tensorFlowLite = "a TensorFlow Lite file, which is compiled and cannot be imported; give the weights that it was exported from, or " +
		"export the network for TensorFlow.js (in Teachable Machine: Export Model, Tensorflow.js, Download)"
	onnx = "an ONNX file, which holds a whole network rather than named tensors"
)

// strangers are what is often found where weights should be, by how it begins, and what to do.
var strangers = []struct{ begin, what string }{
	{"version https://git-lfs", "a git-lfs pointer instead of the weights; run git lfs pull in the cloned repository, or download the file itself"},
	{"<", "a web page; download the file from its direct address"},
	{"\x89HDF", keras5},
	{"\x1f\x8b", "compressed (gzip); unpack it first"},
}

// Decode reads a file of weights, safetensors or PyTorch's, which it distinguishes by what is in them. The tensors' data alias the
// argument, which must not change while they are used.
func Decode(data []byte) (*safetensors.File, error) {
	text := bytes.TrimLeft(data[:min(len(data), 512)], " \t\r\n")
	switch {
	case len(data) == 0:
		return nil, fmt.Errorf("%w: it is empty", ErrFormat)
	case len(data) > 8 && string(data[4:8]) == "TFL3":
		return nil, fmt.Errorf("%w: it is %s", ErrFormat, tensorFlowLite)
	case isONNX(data):
		return nil, fmt.Errorf("%w: it is %s", ErrFormat, onnx)
	case torchfile.Is(data):
		if what := packed(data); what != "" {
			return nil, fmt.Errorf("%w: it contains %s", ErrFormat, what)
		}
		return torchfile.Decode(data)
	}
	f, err := safetensors.Decode(data)
	if err == nil {
		return f, nil
	}
	for _, s := range strangers {
		if bytes.HasPrefix(text, []byte(s.begin)) {
			return nil, fmt.Errorf("%w: it is %s", ErrFormat, s.what)
		}
	}
	if len(data) > 2 && data[0] == 0x80 && data[1] <= 5 && data[len(data)-1] == '.' {
		return nil, fmt.Errorf("%w: it is a Python pickle that torch.save did not write; in Python, use torch.save(network.state_dict(), \"weights.pth\")", ErrFormat)
	}
	return nil, err
}

// isONNX distinguishes ONNX from safetensors, whose first bytes are the length of a header, and could be the same.
func isONNX(data []byte) bool {
	return onnxfile.Is(data) && !(len(data) > 8 && string(data[4:9]) == "\x00\x00\x00\x00{")
}

// packed says what of the strangers is in a zip archive.
func packed(data []byte) string {
	if !archive.IsZip(data) {
		return ""
	}
	files, _ := archive.Zip(bytes.NewReader(data), int64(len(data))) // torchfile says what is wrong with it
	for _, f := range files {
		switch path.Ext(f.Name) {
		case ".h5":
			return keras5
		case ".tflite":
			return tensorFlowLite
		}
	}
	return ""
}
