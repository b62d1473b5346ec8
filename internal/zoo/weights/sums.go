package weights

import (
	"context"
	"io"
	"os"
	"slices"
	"sync"
	"time"
)

// hashed has the SHA-256 of the last few local files of weights. A run opens and verifies its teachers several times, and hashing one takes seconds.
var hashed hashedFiles

type hashedFiles struct {
	mu   sync.Mutex
	list []hashedFile
}

type hashedFile struct {
	info os.FileInfo
	sum  string
}

// unchanged reports whether two descriptions are of one file, with the same size and time.
func unchanged(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// sum returns the SHA-256 of a regular file, in hex.
func (h *hashedFiles) sum(ctx context.Context, f *os.File) (string, error) {
	const most = 16
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	h.mu.Lock()
	known := slices.Clone(h.list)
	h.mu.Unlock()
	if i := slices.IndexFunc(known, func(k hashedFile) bool { return unchanged(k.info, info) }); i >= 0 {
		return known[i].sum, nil
	}
	settled := time.Since(info.ModTime()) > 2*time.Second // a newer file could still change and keep its time
	sum, err := sumOf(ctx, io.Discard, io.NewSectionReader(f, 0, info.Size()), info.Size())
	if err == nil && settled {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.list = append(h.list[max(0, len(h.list)-most):], hashedFile{info, sum})
	}
	return sum, err
}
