package weights

import (
	"errors"
	"fmt"

	"pupil/augment/filetype"
	"pupil/internal/net/onnxfile"
	"pupil/internal/zoo/torchfile"
	"pupil/storage/safetensors"
)

// ErrFormat says that a file is none of weights.
var ErrFormat = errors.New("not a weights file")

const expected = "give a safetensors, PyTorch or ONNX file, or a model's folder; features for --teacher must be a .npy file from np.save"

// Decode reads a file of weights, safetensors or PyTorch's, which it distinguishes by what is in them. The tensors' data alias the
// argument, which must not change while they are used.
func Decode(data []byte) (*safetensors.File, error) {
	decode := safetensors.Decode
	if torchfile.Is(data) {
		decode = torchfile.Decode
	}
	f, err := decode(data)
	switch {
	case err == nil:
		return f, nil
	case filetype.Pointer(data):
		return nil, fmt.Errorf("%w: %s", ErrFormat, filetype.Foreign(data))
	case filetype.Recognise(data):
		return nil, fmt.Errorf("%w: name the model first, and then the images", ErrFormat)
	case isSafetensors(data):
		return nil, err
	case torchfile.Is(data):
		return nil, fmt.Errorf("%w: %w; %s", ErrFormat, err, expected)
	}
	return nil, fmt.Errorf("%w: %s", ErrFormat, expected)
}

// isONNX distinguishes ONNX from safetensors, whose first bytes are the length of a header, and could be the same.
func isONNX(data []byte) bool {
	return onnxfile.Is(data) && !isSafetensors(data)
}

func isSafetensors(data []byte) bool {
	return len(data) > 8 && string(data[4:9]) == "\x00\x00\x00\x00{"
}
