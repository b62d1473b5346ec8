package face

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"

	"pupil/augment/filetype"
	"pupil/internal/base/usage"
	"pupil/internal/net/onnxfile"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/pretrained"
	"pupil/storage"
	"pupil/storage/location"
)

// The default models.
const (
	YuNet = "hf://opencv/face_detection_yunet"   // finds faces; MIT licence
	SFace = "hf://opencv/face_recognition_sface" // tells them apart; Apache-2.0

	yunetFile = "face_detection_yunet_2023mar.onnx"
)

// FinderHelp describes the flag --face-finder.
const FinderHelp = "ONNX file or URL of YuNet, which finds the faces (default: a gallery's own, or else " + YuNet + ")"

// mostBytes bounds a finder's file. YuNet's have less than a megabyte.
const mostBytes = 64 << 20

// Finder finds faces. It is safe for concurrent use, and gives the same bits on all processors of a kernel class.
type Finder struct {
	data   []byte
	file   *onnxfile.File
	digest string
	idle   pool
}

// OpenFinder reads YuNet from an ONNX file, a URL or the hub; "" is the default, YuNet. say is told of downloads, and may be nil.
func OpenFinder(ctx context.Context, file string, say func(string)) (*Finder, error) {
	if say == nil {
		say = func(string) {}
	}
	data, err := read(ctx, cmp.Or(file, YuNet), say)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && file == "":
		return nil, usage.Errorf("the face finder cannot be downloaded: %w; get %s from OpenCV's model zoo, and give it with --face-finder FILE", err, yunetFile)
	case err != nil:
		return nil, usage.Errorf("--face-finder: %w", err)
	case filetype.Pointer(data):
		return nil, usage.Errorf("--face-finder: %s: %s", location.Redact(file), filetype.Foreign(data))
	}
	f, err := NewFinder(data)
	if err != nil {
		err = fmt.Errorf("%w; give YuNet of 2023 or later in float32, such as %s", err, yunetFile)
		return nil, usage.Errorf("--face-finder: %s cannot be used: %w", location.Redact(cmp.Or(file, YuNet)), err)
	}
	return f, nil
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

func read(ctx context.Context, file string, say func(string)) ([]byte, error) {
	if hubref.Explicit(file) {
		return download(ctx, file, say)
	}
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a file; give YuNet's ONNX file", file)
	}
	url, err := location.FromPath(file)
	if err != nil {
		return nil, err
	}
	parent, key, err := location.Split(url)
	if err != nil {
		return nil, err
	}
	folder, err := location.Open(ctx, parent)
	if err != nil {
		return nil, err
	}
	return storage.ReadAll(ctx, folder, key, mostBytes)
}

// download reads the file that an address of the hub names, or else YuNet's usual one.
func download(ctx context.Context, address string, say func(string)) ([]byte, error) {
	ref, err := hubref.Parse(address)
	if err != nil {
		return nil, err
	}
	name := yunetFile
	if ref.Path != "" {
		name, ref.Path = ref.Path, ""
	}
	client, err := hub.FromEnvironment()
	if err != nil {
		return nil, err
	}
	client.Need, client.Progress = hub.Optional, pretrained.Lines(say)
	snapshot, err := client.Open(ctx, ref, func(key string) bool { return key == name })
	if err != nil {
		return nil, err
	}
	return storage.ReadAll(ctx, snapshot, name, mostBytes)
}
