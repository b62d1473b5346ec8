package source

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/data/splitname"
	"pupil/storage/archive"
)

// A set keeps its images in a few files with a special format, as MNIST (IDX) and CIFAR do.

// isSet reports whether a file stands for a set of any layout.
func isSet(name string, head []byte) bool {
	return slices.ContainsFunc(layouts(), func(l layout) bool { return l.isSet != nil && l.isSet(name, head) })
}

// rawSets finds the main file of each split of a set: IDX images, CIFAR's first batch, or a table of pixels. Kaggle's MNIST has two copies of each file,
// and the one next to its labels is used.
func rawSets(leaves []leaf) map[string]string {
	sets, files := map[string]string{}, map[string]bool{}
	for _, l := range leaves {
		files[l.path] = true
	}
	labelled := func(name string) bool {
		return slices.ContainsFunc(labelFiles(name), func(file string) bool { return files[file] })
	}
	for _, l := range leaves {
		if !l.set {
			continue
		}
		base, split := lowerBase(l.path), splitname.Train
		if strings.Contains(base, "t10k") || strings.Contains(base, "test") {
			split = splitname.Test
		}
		if other, taken := sets[split]; !taken || isIDXSet(l.path, nil) && !labelled(other) && labelled(l.path) { // the plain file comes before its .gz, and the first batch before the others
			sets[split] = l.path
		}
	}
	return sets
}

// fromSet reads a folder that holds one set and no image files.
func fromSet(ctx context.Context, c *contents, o Options) (*Source, error) {
	sets := rawSets(c.leaves)
	if len(sets) == 0 {
		return nil, nil
	}
	if len(sets) > 1 {
		return nil, errors.New("it contains both training and test images; choose one: " + sets[splitname.Train] + " or " + sets[splitname.Test])
	}
	return fromFile(ctx, c.tree, cmp.Or(sets[splitname.Train], sets[splitname.Test]), o)
}

// setsOf extracts up to 512 MB of set files from a tar file, which may be compressed. It returns nothing once it meets an image, or an error, which
// fromTars will report.
func setsOf(ctx context.Context, t tree, name string) map[string]member {
	in, err := t.open(ctx, name, 0, -1)
	if err != nil {
		return nil
	}
	defer in.Close()
	content, err := archive.Unpack(in)
	if err != nil {
		return nil
	}
	files, left, all, found := map[string]member{}, setLimit.Bytes, layouts(), false
	for entries := tar.NewReader(whileAlive{ctx, content}); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) && found {
			return files
		}
		if err != nil || isImage(h.Name) || IsTar(h.Name) || h.Size > left || bounded.Name(h.Name) != nil {
			return nil
		}
		at := slices.IndexFunc(all, func(l layout) bool { return l.setFiles != nil && l.setFiles.MatchString(lowerBase(h.Name)) })
		if h.Typeflag != tar.TypeReg || filetype.Within(path.Clean(h.Name)) || at < 0 {
			continue
		}
		data, err := setLimit.Read(entries, h.Size)
		if err != nil {
			return nil
		}
		left -= h.Size
		name := path.Clean("/" + h.Name)[1:]
		found = found || all[at].isSet(name, data)
		files[name] = member{
			size: h.Size, stamp: fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)),
			open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
		}
	}
}

// lowerBase is the last element of a path, in lower case.
func lowerBase(name string) string { return strings.ToLower(path.Base(name)) }
