// Package yunet reads or downloads the network that finds faces.
package yunet

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"pupil/augment/filetype"
	"pupil/internal/base/usage"
	"pupil/internal/learn/face"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/pretrained"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// usualFile is the one of the default repository.
const usualFile = "face_detection_yunet_2023mar.onnx"

// mostBytes bounds a finder's file. YuNet's have less than a megabyte.
const mostBytes = 64 << 20

// Open reads YuNet from an ONNX file, a URL or the hub; "" is the default, YuNet. say is told of downloads, and may be nil.
func Open(ctx context.Context, file string, say func(string)) (*face.Finder, error) {
	if say == nil {
		say = func(string) {}
	}
	data, err := read(ctx, cmp.Or(file, face.YuNet), say)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && file == "":
		return nil, usage.Errorf("the face finder cannot be downloaded: %w; get %s from OpenCV's model zoo, and give it with --face-finder FILE", err, usualFile)
	case err != nil:
		return nil, usage.Errorf("--face-finder: %w", err)
	case filetype.Pointer(data):
		return nil, usage.Errorf("--face-finder: %s: %s", location.Redact(file), filetype.Foreign(data))
	}
	f, err := face.NewFinder(data)
	if err != nil {
		err = fmt.Errorf("%w; give YuNet of 2023 or later in float32, such as %s", err, usualFile)
		return nil, usage.Errorf("--face-finder: %s cannot be used: %w", location.Redact(cmp.Or(file, face.YuNet)), err)
	}
	return f, nil
}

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
	folder, err := buckets.Open(ctx, parent)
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
	name := usualFile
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
