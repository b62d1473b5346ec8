package feature

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/url"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/kernel"
	"pupil/storage"
)

// Store keeps the vectors of one function in a bucket that machines and jobs share. Unlike a Cache it has no limit, and reports what fails. It is for one
// goroutine; any number of processes may add to the bucket, since objects never change.
//
// An object is a pack of the n vectors of one Flush, named by its SHA-256:
//
//	FUNCTION/SHA256.f32    n keys as uint64, then n x width float32, all little-endian
//
// In memory are the keys of all packs, and the few packs that were read last.
type Store struct {
	bucket storage.Bucket
	width  int
	inUse  *os.File // locks a local folder against `coordinator cache --free` for as long as the store lives

	listed map[string]bool // packs whose keys are in places
	places map[uint64]place
	recent []*pack // with their data, the newest last

	keys, values []byte // added, and not flushed
	added        map[uint64]bool
}

type pack struct {
	name  string
	count int
	data  []byte // nil: not in memory
}

type place struct {
	pack *pack
	row  int
}

const (
	keyBytes    = 8
	recentPacks = 32
	largestPack = 1 << 28 // bytes; anything larger is not a pack
)

// NewStore returns the store of a function in a bucket; see Cache.Of. The class of the kernels and the version of the numerics are added to the function,
// so the vectors have the bits that this process would compute.
func NewStore(b storage.Bucket, function any, width int) (*Store, error) {
	text, err := json.Marshal([]any{function, width, kernel.Class(), version.Numerics()})
	if err != nil {
		return nil, fmt.Errorf("name the stored features: %w", err)
	}
	folder := storage.Prefix(b, fmt.Sprintf("%.16x", sha256.Sum256(text)))
	return &Store{bucket: folder, width: width, listed: map[string]bool{}, places: map[uint64]place{}, added: map[uint64]bool{}}, nil
}

// Refresh learns of the packs that others have written.
func (s *Store) Refresh(ctx context.Context) error {
	objects, err := s.bucket.List(ctx, "")
	if err != nil {
		return err
	}
	entry := int64(keyBytes + 4*s.width)
	objects = slices.DeleteFunc(objects, func(o storage.Object) bool { return s.listed[o.Key] || o.Size%entry != 0 || o.Size > largestPack })
	keys := make([][]byte, len(objects))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(16)
	for i, o := range objects {
		group.Go(func() (err error) {
			keys[i], err = s.readKeys(ctx, o.Key, o.Size/entry)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for i, o := range objects {
		s.index(o.Key, keys[i])
	}
	return nil
}

func (s *Store) readKeys(ctx context.Context, name string, count int64) ([]byte, error) {
	r, err := s.bucket.Get(ctx, name, 0, count*keyBytes)
	if errors.Is(err, storage.ErrNotFound) { // deleted since it was listed
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

func (s *Store) index(name string, keys []byte) {
	if s.inUse == nil {
		if u, err := url.Parse(s.bucket.URL()); err == nil && u.Scheme == "file" {
			s.inUse = system.Share(u.Path)
		}
	}
	p := &pack{name: name, count: len(keys) / keyBytes}
	for row := range p.count {
		s.places[binary.LittleEndian.Uint64(keys[row*keyBytes:])] = place{p, row}
	}
	s.listed[name] = p.count > 0
}

// Has reports whether a key was added, or was in the bucket at the last Refresh.
func (s *Store) Has(key uint64) bool { return s.added[key] || s.places[key].pack != nil }

// Add puts a vector into the next pack.
func (s *Store) Add(key uint64, vector []float32) {
	s.added[key], s.keys = true, binary.LittleEndian.AppendUint64(s.keys, key)
	for _, v := range vector {
		s.values = binary.LittleEndian.AppendUint32(s.values, math.Float32bits(v))
	}
}

// Flush writes what was added as one pack. After an error it can be called again.
func (s *Store) Flush(ctx context.Context) error {
	if len(s.keys) == 0 {
		return nil
	}
	data := slices.Concat(s.keys, s.values)
	name := packName(data)
	if err := storage.WriteAll(ctx, s.bucket, name, data); err != nil {
		return err
	}
	s.index(name, s.keys)
	s.keys, s.values = s.keys[:0], s.values[:0]
	clear(s.added)
	return nil
}

func packName(data []byte) string { return fmt.Sprintf("%x.f32", sha256.Sum256(data)) }

// Append appends the flushed vector of a key, and reports whether there is one. A damaged pack is deleted, and its keys are missing from then on.
func (s *Store) Append(ctx context.Context, to []float32, key uint64) (_ []float32, found bool, err error) {
	at := s.places[key]
	if at.pack == nil {
		return to, false, nil
	}
	if err := s.load(ctx, at.pack); err != nil || at.pack.data == nil {
		return to, false, err
	}
	values := at.pack.data[at.pack.count*keyBytes+at.row*4*s.width:]
	for i := range s.width {
		to = append(to, math.Float32frombits(binary.LittleEndian.Uint32(values[4*i:])))
	}
	return to, true, nil
}

// load brings a pack into memory, unless it is damaged or gone.
func (s *Store) load(ctx context.Context, p *pack) error {
	if p.data != nil {
		return nil
	}
	data, err := storage.ReadSized(ctx, s.bucket, p.name, int64(p.count*(keyBytes+4*s.width)))
	if err != nil && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, storage.ErrSize) {
		return err
	}
	if err != nil || packName(data) != p.name {
		clear(s.listed) // other packs may have some of its keys
		clear(s.places)
		if err := s.bucket.Delete(ctx, p.name); err != nil {
			return err
		}
		return s.Refresh(ctx)
	}
	if p.data, s.recent = data, append(s.recent, p); len(s.recent) > recentPacks {
		s.recent[0].data, s.recent = nil, s.recent[1:]
	}
	return nil
}
