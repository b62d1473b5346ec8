package weights

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"sync"

	"pupil/internal/base/system"
	"pupil/internal/net/arch"
	"pupil/storage/diskcache"
	"pupil/storage/location"
	"pupil/storage/safetensors"
)

// content is a file of weights.
type content struct {
	data []byte
	sum  string // SHA-256, in hex
}

// localFiles is a bucket that has its objects on this machine, or brings them there. The sum is "" if it is not known.
type localFiles interface {
	LocalFile(ctx context.Context, key string) (path, sum string, err error)
}

// readWeights reads a file of the folder. A transformer's is mapped instead: its weights are used in place, so a start costs no time, the processes
// of a machine share the memory, and a text tower takes none until it is used.
func (m *Model) readWeights(ctx context.Context, name string, limit int64) (c content, err error) {
	var path string
	if folder, ok := m.Folder.(localFiles); ok {
		if path, c.sum, err = folder.LocalFile(ctx, name); err != nil && !errors.Is(err, diskcache.ErrNoRoom) {
			return c, err
		}
	} else {
		path = m.localPath(name)
	}
	if mapped, ok := mapTransformer(ctx, path, c.sum, limit); ok {
		m.Files = append(m.Files, name)
		return mapped, nil
	}
	if c.data, err = m.readFile(ctx, name, limit); err == nil && c.sum == "" {
		c.sum = fmt.Sprintf("%x", sha256.Sum256(c.data))
	}
	return c, err
}

// localPath returns that of a file in the model's folder, or "" if the folder is not on this machine.
func (m *Model) localPath(name string) string {
	if u, err := url.Parse(m.Folder.URL()); err == nil && location.Local(u.String()) {
		return system.FilePath(u.Path + "/" + name)
	}
	return ""
}

// openRegular returns nil unless a path is a regular file of a limited size that can be read.
func openRegular(path string, limit int64) *os.File {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() > limit {
		return nil
	}
	f, _ := os.Open(path)
	return f
}

// mapTransformer maps a file if it holds a transformer. Whatever goes wrong is left to the ordinary way of reading, which explains it.
func mapTransformer(ctx context.Context, path, sum string, limit int64) (c content, ok bool) {
	f := openRegular(path, limit)
	if f == nil {
		return c, false
	}
	defer f.Close()
	if c.data = mappings.of(f, sum); c.data == nil {
		return c, false
	}
	var err error
	if c.sum = sum; sum == "" { // not through the mapping, which would make all of it resident
		c.sum, err = hashed.sum(ctx, f)
	}
	return c, err == nil
}

// mappings last as long as the process, since nothing says when the last tensor of one has been dropped. So each file is mapped only once.
var mappings mappedFiles

type mappedFiles struct {
	sync.Mutex
	list []mappedFile
}

type mappedFile struct {
	info os.FileInfo
	sum  string
	data []byte
}

// of is the mapping of a file, or nil if it is not a transformer in safetensors. A cache changes a file's time at each use, so its files go by
// their sums; for others that is "".
func (l *mappedFiles) of(f *os.File, sum string) []byte {
	info, err := f.Stat()
	if err != nil {
		return nil
	}
	l.Lock()
	defer l.Unlock()
	for _, known := range l.list {
		if unchanged(known.info, info) || sum != "" && sum == known.sum && os.SameFile(known.info, info) && known.info.Size() == info.Size() {
			return known.data
		}
	}
	data, release, err := system.Map(f)
	if err != nil {
		return nil
	}
	file, err := safetensors.Decode(data)
	if err != nil || !slices.ContainsFunc(file.Tensors, func(t safetensors.Tensor) bool { return arch.MayBeTransformer(t.Name) }) {
		_ = release() // a mapping that stays only wastes addresses
		return nil
	}
	l.list = append(l.list, mappedFile{info, sum, data})
	return data
}
