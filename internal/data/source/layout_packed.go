package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"

	"pupil/internal/data/spelling"
	"pupil/internal/data/splitname"
	"pupil/storage"
)

const layoutPacked = "a packed dataset"

// packedFolders finds the packed datasets among some files.
func packedFolders(files []string) (folders []string) {
	for _, name := range files {
		if folder, base := path.Split(name); base == "shard-00000.json" && slices.Contains(files, folder+"manifest.json") {
			folders = append(folders, path.Clean(folder))
		}
	}
	return folders
}

// fromPacked reads a packed dataset, or a folder with one for each split. It returns nil, nil for other folders.
func fromPacked(ctx context.Context, c *contents, o Options) (parts []*Source, err error) {
	if !slices.ContainsFunc(c.leaves, func(l leaf) bool { return !l.image }) {
		return nil, nil
	}
	files := make([]string, len(c.leaves))
	for i, l := range c.leaves {
		files[i] = l.path
	}
	folders := packedFolders(files)
	switch {
	case o.Packed == nil || len(folders) == 0:
		return nil, nil
	case slices.Contains(folders, "."):
		folders = []string{"."}
	case len(c.paths) > 0:
		c.note("the packed images in %s are not used; to read those, give their folder", some(folders))
		return nil, nil
	}
	bySplit := map[string]string{}
	for _, folder := range folders {
		bySplit[SplitOf(path.Base(folder))] = folder
	}
	if len(folders) > 1 && (len(bySplit) < len(folders) || bySplit[""] != "" || bySplit[splitname.Train] == "" || !o.divide || o.from == None) {
		if o.from == None {
			return nil, nil // their shards are read as tar files
		}
		return nil, fmt.Errorf("it contains several packed datasets (%s); give one of them", some(folders))
	}
	for _, split := range slices.SortedFunc(maps.Keys(bySplit), func(a, b string) int { return slices.Index(splitNames, a) - slices.Index(splitNames, b) }) {
		s, err := openPacked(ctx, treeBucket{c.tree, bySplit[split], files}, o)
		if err != nil {
			return nil, err
		}
		if len(folders) > 1 {
			s.Split = split
		}
		parts = append(parts, s)
	}
	return parts, nil
}

func openPacked(ctx context.Context, b storage.Bucket, o Options) (*Source, error) {
	if o.Labels != "" {
		return nil, errors.New("a packed dataset has its own labels; remove --labels, or give the original images")
	}
	s, err := o.Packed(ctx, b)
	if err != nil {
		return nil, err
	}
	s.Place, s.Layout, s.Ordered = b.URL(), layoutPacked, true
	if len(o.Classes) == 0 {
		return s, nil
	}
	given := spelling.Labels(o.Classes)
	for _, class := range s.Classes {
		if _, ok := given[spelling.Class(class)]; !ok {
			return nil, fmt.Errorf("its class %q is not one of the %d given classes", class, len(o.Classes))
		}
	}
	s.relabel(o.Classes)
	return s, nil
}

// treeBucket reads a folder of a tree as a bucket.
type treeBucket struct {
	tree   tree
	folder string
	files  []string // of the whole tree
}

func (b treeBucket) Get(ctx context.Context, key string, offset, length int64) (io.ReadCloser, error) {
	name := path.Join(b.folder, key)
	if !slices.Contains(b.files, name) {
		return nil, fmt.Errorf("%s: %w", b.tree.origin(name), storage.ErrNotFound)
	}
	return b.tree.open(ctx, name, offset, length)
}

func (b treeBucket) URL() string {
	if b.folder == "." {
		return b.tree.origin("")
	}
	return b.tree.origin(b.folder)
}

func (treeBucket) Put(context.Context, string, io.Reader, int64) error { return errors.ErrUnsupported }

func (treeBucket) Delete(context.Context, string) error { return errors.ErrUnsupported }

func (treeBucket) List(context.Context, string) ([]storage.Object, error) {
	return nil, errors.ErrUnsupported
}
