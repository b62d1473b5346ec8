package album

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strconv"
)

// Sum identifies an image by its content: it is the start of the file's SHA-256. As text it equals dataset.Sum.
type Sum uint64

// SumOf returns that of a file's bytes.
func SumOf(data []byte) Sum {
	sum := sha256.Sum256(data)
	return Sum(binary.BigEndian.Uint64(sum[:]))
}

func (s Sum) String() string { return fmt.Sprintf("%016x", uint64(s)) }

// MarshalText implements encoding.TextMarshaler.
func (s Sum) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Sum) UnmarshalText(text []byte) error {
	v, err := strconv.ParseUint(string(text), 16, 64)
	if err != nil {
		return fmt.Errorf("%.40q is not the checksum of an image", text)
	}
	*s = Sum(v)
	return nil
}

// sumOf returns 0 for a file that is unreadable, or has not been read yet. It needs a.mu.
func (a *Album) sumOf(f File) Sum {
	if p := a.images[f.stamp]; p != nil {
		return Sum(p.sum)
	}
	return a.hashed[f.stamp]
}

// Identify returns the sums of some files, and 0 for unreadable ones. It hashes those that the networks have not reached yet.
func (a *Album) Identify(ctx context.Context, files []File) ([]Sum, error) {
	a.await(ctx, func() bool { return a.begun })
	sums := make([]Sum, len(files))
	for i, f := range files {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		a.mu.Lock()
		sums[i] = a.sumOf(f)
		known := sums[i] != 0 || a.images[f.stamp] != nil
		a.mu.Unlock()
		if known {
			continue
		}
		if data, err := a.readFile(f); err == nil { // else the extractor reports it
			sums[i] = SumOf(data)
			a.mu.Lock()
			a.hashed[f.stamp] = sums[i]
			a.mu.Unlock()
		}
	}
	return sums, nil
}

// SumsSoFar is like Identify, but reads nothing: it returns 0 for files that have not been reached yet.
func (a *Album) SumsSoFar(files []File) []Sum {
	a.mu.Lock()
	defer a.mu.Unlock()
	sums := make([]Sum, len(files))
	for i, f := range files {
		sums[i] = a.sumOf(f)
	}
	return sums
}

// Guesses returns the sums of some images, as SumsSoFar does, and the teacher's guesses for them.
func (a *Album) Guesses(paths []Path) (sums map[Path]Sum, guesses map[Path]string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	sums, guesses = map[Path]Sum{}, map[Path]string{}
	for _, path := range paths {
		sums[path] = 0
	}
	for _, f := range a.listing.Files {
		if _, wanted := sums[f.Path]; wanted {
			sums[f.Path], guesses[f.Path] = a.sumOf(f), a.view().verdict(f).guess
		}
	}
	return sums, guesses
}

// Find returns the files with a content, among those that have been read.
func (a *Album) Find(sum Sum) (paths []Path) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, f := range a.listing.Files {
		if a.sumOf(f) == sum {
			paths = append(paths, f.Path)
		}
	}
	return paths
}
