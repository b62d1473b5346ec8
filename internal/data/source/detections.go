package source

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/subset"
	"pupil/internal/base/system"
	"pupil/internal/data/annotation"
	"pupil/internal/data/assume"
	"pupil/internal/data/pairing"
	"pupil/internal/data/splitname"
)

// This file finds the files of a detector's results.

// sampledResults is how many files of a folder show what it holds.
const sampledResults = 16

// IsDetections reports whether a path or URL has a detector's results and not a network: it is a JSON file or a folder of files with boxes.
func IsDetections(ctx context.Context, place string) bool {
	if place == "" {
		return false
	}
	files, _ := detectionFiles(ctx, place) // whoever opens the place as a network says what is wrong
	return haveBoxes(ctx, files)
}

// haveBoxes judges by the beginnings of a few files.
func haveBoxes(ctx context.Context, files []annotation.File) bool {
	const head = 64 << 10
	files = slices.DeleteFunc(slices.Clone(files), func(f annotation.File) bool {
		return f.Size <= 1 || len(files) > 1 && annotation.IsList(path.Base(f.Path))
	})
	return slices.ContainsFunc(subset.Spread(files, sampledResults), func(f annotation.File) bool {
		data, _ := f.Folder.Head(ctx, f.Path, min(f.Size, head))
		return annotation.LooksDetected(f.Path, data)
	})
}

// detectionFiles lists a single file, or the text files and lists of classes in a folder that has no network. If no text file has boxes, the JSON files for
// single images count too.
func detectionFiles(ctx context.Context, place string) (files []annotation.File, err error) {
	isWeights := func(name string) bool {
		return slices.Contains([]string{".safetensors", ".onnx", ".pt", ".pth", ".bin", ".ckpt", ".npy"}, filetype.Ending(name))
	}
	if isWeights(place) {
		return nil, nil
	}
	var others []annotation.File
	t, leaves, err := listLabels(ctx, place)
	for _, l := range leaves {
		if isWeights(l.path) {
			return nil, nil
		}
		f := annotation.File{Folder: annotated{t}, Path: l.path, Size: l.size}
		if ending := filetype.Ending(l.path); len(leaves) == 1 || ending == ".txt" || annotation.IsList(path.Base(l.path)) {
			files = append(files, f)
		} else if ending == ".json" {
			others = append(others, f)
		}
	}
	forOneImage := func(f annotation.File) bool {
		head, err := f.Folder.Head(ctx, f.Path, min(f.Size, 1024))
		return err == nil && annotation.DetectedInOneImage(head)
	}
	texts := slices.DeleteFunc(slices.Clone(files), func(f annotation.File) bool { return annotation.IsList(path.Base(f.Path)) })
	if slices.ContainsFunc(subset.Spread(others, sampledResults), forOneImage) && !haveBoxes(ctx, texts) {
		files = append(files, slices.DeleteFunc(others, func(f annotation.File) bool { return !forOneImage(f) })...)
	}
	return files, err
}

// ReadDetections reads the results in a place for some images, which need an Origin and a Read that returns them at their original size. root is the place of
// the images, which may have a list of classes, and assumed has the words of package assume.
func ReadDetections(ctx context.Context, place, root string, images []Image, assumed string, o annotation.DetectionOptions) (_ *annotation.Detections, err error) {
	files := annotation.Files{Chosen: true}
	if files.Assume, err = assume.Parse(assumed); err != nil {
		return nil, err
	}
	if files.Others, err = detectionFiles(ctx, place); err != nil {
		return nil, err
	} else if len(files.Others) == 0 {
		return nil, errors.New("it has no files with boxes")
	}
	if parent, _, ok := above(place); ok && len(files.Others) == 1 {
		files.Lists = namingFiles(ctx, parent)
	}
	files.Lists = slices.Concat(files.Lists, listsAbove(ctx, place), namingFiles(ctx, root), listsAbove(ctx, root))
	seen := map[string]bool{absolute(files.Others[0].String()): true}
	files.Lists = slices.DeleteFunc(files.Lists, func(f annotation.File) (repeated bool) {
		origin := absolute(f.String())
		repeated, seen[origin] = seen[origin], true
		return repeated
	})
	files.Root, files.Images = byOrigin(images)
	return annotation.ReadDetections(ctx, files, o)
}

// namingFiles lists the files right in a folder that may name classes or images. A folder that cannot be read has none.
func namingFiles(ctx context.Context, place string) (files []annotation.File) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil
	}
	var names []string
	if entries, err := system.ReadDir(place); err == nil { // which spares a walk through all that is below
		for _, e := range entries {
			names = append(names, e.Name())
		}
	} else if leaves, _, err := t.list(ctx); err == nil {
		for _, l := range leaves {
			names = append(names, l.path)
		}
	}
	for _, name := range names {
		if strings.Contains(name, "/") || filetype.Ending(name) != ".json" && !annotation.IsList(name) {
			continue
		}
		if size, err := t.size(ctx, name); err == nil {
			files = append(files, annotation.File{Folder: annotated{t}, Path: name, Size: size})
		}
	}
	return files
}

// byOrigin names images from any places by their paths below the folder that has them all.
func byOrigin(images []Image) (root string, files []annotation.File) {
	paths := make([]string, len(images))
	for i, m := range images {
		paths[i] = filepath.ToSlash(absolute(m.Origin))
	}
	root = pairing.CommonFolder(paths)
	if parent, name := path.Split(strings.TrimSuffix(root, "/")); splitname.Is(name) { // the results for another split may have the same names
		root = parent
	}
	for i := range images {
		files = append(files, annotation.File{Folder: loneImage{&images[i]}, Path: paths[i][len(root):]})
	}
	return root, files
}

// loneImage is an annotation.Folder with one image.
type loneImage struct{ image *Image }

func (l loneImage) Origin(string) string { return l.image.Origin }

func (l loneImage) Read(ctx context.Context, _ string) ([]byte, error) { return l.image.Read(ctx) }

func (l loneImage) Head(ctx context.Context, _ string, n int64) ([]byte, error) {
	data, err := l.image.Read(ctx)
	return data[:min(n, int64(len(data)))], err
}

// withoutDetections removes the files of a detector's results from some that would be read as annotations.
func withoutDetections(ctx context.Context, files []annotation.File, place string) []annotation.File {
	if place == "" {
		return files
	}
	results, _ := detectionFiles(ctx, place) // ReadDetections reports the error
	origins := map[string]bool{}
	for _, f := range results {
		origins[absolute(f.String())] = !annotation.IsList(path.Base(f.Path))
	}
	return slices.DeleteFunc(files, func(f annotation.File) bool { return origins[absolute(f.String())] })
}
