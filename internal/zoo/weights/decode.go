package weights

import (
	"errors"

	"pupil/internal/base/filekind"
	"pupil/internal/net/onnxfile"
	"pupil/internal/zoo/torchfile"
	"pupil/storage/safetensors"
)

// ErrFormat says that a file is none of weights. The error says what it is instead, where that can be determined.
var ErrFormat = errors.New("not a weights file")

// Decode reads a file of weights, safetensors or PyTorch's, which it distinguishes by what is in them. The tensors' data alias the
// argument, which must not change while they are used.
func Decode(data []byte) (*safetensors.File, error) {
	decode := safetensors.Decode
	if torchfile.Is(data) {
		decode = torchfile.Decode
	}
	f, err := decode(data)
	if err == nil {
		return f, nil
	}
	if wrong, ok := filekind.Explain(errors.Join(ErrFormat, err), data, filekind.AsModel).(*filekind.Error); ok {
		return nil, wrong
	}
	return nil, err
}

// isONNX distinguishes ONNX from safetensors, whose first bytes are the length of a header, and could be the same.
func isONNX(data []byte) bool {
	return onnxfile.Is(data) && !(len(data) > 8 && string(data[4:9]) == "\x00\x00\x00\x00{")
}
