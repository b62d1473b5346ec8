package dataset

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
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/internal/bounded"
	"pupil/storage/archive"
)

// Sets of images that lie in a few files of a format of their own, as MNIST's (IDX) and CIFAR's.

// rawSets finds the files that stand for such sets in a folder, by split: of IDX the images, of CIFAR the first batch, and tables of
// pixels. Kaggle's MNIST has each file twice, once in a folder of its own; those count that have their labels beside them.
func rawSets(leaves []leaf) map[string]string {
	sets, files := map[string]string{}, map[string]bool{}
	for _, l := range leaves {
		files[l.path] = true
	}
	labelled := func(name string) bool {
		return slices.ContainsFunc(labelFiles(name), func(file string) bool { return files[file] })
	}
	for _, l := range leaves {
		base := strings.ToLower(path.Base(l.path))
		idx := strings.Contains(base, "images") && strings.Contains(base, "idx")
		if !idx && !cifarBatch.MatchString(base) && !(l.pickled && cifarPickle.MatchString(base)) && !l.pixels {
			continue
		}
		split := SplitTrain
		if strings.Contains(base, "t10k") || strings.Contains(base, "test") {
			split = SplitTest
		}
		if other, taken := sets[split]; !taken || idx && !labelled(other) && labelled(l.path) { // the plain file comes before its .gz, and the first batch before the others
			sets[split] = l.path
		}
	}
	return sets
}

// fromSet makes a source of a folder that has no images but one such set. ok says whether there is any.
func fromSet(ctx context.Context, t tree, leaves []leaf, o SourceOptions) (s *Source, ok bool, err error) {
	sets := rawSets(leaves)
	if len(sets) == 0 {
		return nil, false, nil
	}
	if len(sets) > 1 {
		return nil, true, errors.New("it holds images to train on and to test with; name one: " + sets[SplitTrain] + " or " + sets[SplitTest])
	}
	s, err = fromFile(ctx, t, cmp.Or(sets[SplitTrain], sets[SplitTest]), o)
	return s, true, err
}

// setFile are the names of files that make up sets of images in files of their own, as MNIST's and CIFAR's, in lower case.
var setFile = regexp.MustCompile(`idx[13]|^(data_batch_[1-9]|test_batch|train|test)(\.bin)?$|^(batches\.)?meta(\.txt)?$|^fine_label_names\.txt$`)

// setsOf reads the files of such sets from a tar file, compressed or not: all that it holds of them, 512 MB at most. There are none in one
// with a picture, which is read up to there, and in one that cannot be read: fromTars says why.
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
	files, left := map[string]member{}, setLimit.Bytes
	var leaves []leaf
	for entries := tar.NewReader(whileAlive{ctx, content}); ; {
		h, err := entries.Next()
		if errors.Is(err, io.EOF) && len(rawSets(leaves)) > 0 {
			return files
		}
		if err != nil || isImage(h.Name) || IsTar(h.Name) || h.Size > left || bounded.Name(h.Name) != nil {
			return nil
		}
		base := strings.ToLower(path.Base(h.Name))
		if h.Typeflag != tar.TypeReg || filetype.Within(path.Clean(h.Name)) || !setFile.MatchString(base) {
			continue
		}
		data, err := setLimit.Read(entries, h.Size)
		if err != nil {
			return nil
		}
		left -= h.Size
		name := path.Clean("/" + h.Name)[1:]
		leaves = append(leaves, leaf{path: name, pickled: pickled(data)})
		files[name] = member{
			h.Size, fmt.Sprintf("%08x", crc32.ChecksumIEEE(data)),
			func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(data)), nil },
		}
	}
}
