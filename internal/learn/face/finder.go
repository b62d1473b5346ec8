package face

import (
	"crypto/sha256"
	"fmt"

	"pupil/internal/net/onnxfile"
)

// The default models.
const (
	YuNet = "hf://opencv/face_detection_yunet"   // finds faces; MIT licence
	SFace = "hf://opencv/face_recognition_sface" // tells them apart; Apache-2.0
)

// FinderHelp describes the flag --face-finder.
const FinderHelp = "ONNX file or URL of YuNet, which finds the faces (default: a gallery's own, or else " + YuNet + ")"

// Finder finds faces. It is safe for concurrent use, and gives the same bits on all processors of a kernel class.
type Finder struct {
	data   []byte
	file   *onnxfile.File
	digest string
	idle   pool
}

// NewFinder decodes YuNet's ONNX file.
func NewFinder(data []byte) (f *Finder, err error) {
	f = &Finder{data: data, digest: fmt.Sprintf("%x", sha256.Sum256(data))}
	if f.file, err = onnxfile.Decode(data, nil); err == nil {
		_, err = f.newPass(2*coarsest, 3*coarsest)
	}
	return f, err
}

// File is the finder's ONNX file.
func (f *Finder) File() []byte { return f.data }

// Digest is the SHA-256 of the finder's file, in hex.
func (f *Finder) Digest() string { return f.digest }
