package feature

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/system"
	"pupil/internal/base/version"
	"pupil/internal/kernel"
	"pupil/storage"
	"pupil/storage/diskcache"
)

// Store keeps the vectors of one function in a bucket. It is for one goroutine, but any number of processes may share the bucket, since objects never
// change. An object is a pack of the n vectors of one Flush, named by its SHA-256:
//
//	FUNCTION/SHA256.f32    n keys as uint64, then n x width float32, all little-endian
//	FUNCTION/SHA256.f16    the same with float16
//
// Memory holds only the keys, and the last few packs of a remote bucket.
type Store struct {
	bucket storage.Bucket
	layout Layout
	folder string   // of a local bucket; else ""
	inUse  *os.File // locks that folder against `pupil cache --free`

	cells *Store // of Layout.Cells; nil: there are none

	scattered bool             // see Scatter
	disk      *diskcache.Cache // likewise

	packs  map[string]*pack
	places map[uint64]place
	recent []*pack // those that have their data, the newest last

	keys, values []byte         // added since the last Flush
	added        map[uint64]int // their rows
}

type pack struct {
	name     string
	count    int
	verified bool
	data     []byte // nil: not in memory
}

type place struct {
	pack *pack
	row  int
}

// PackBytes is a good amount to Flush.
const PackBytes = 4 << 20

const (
	keyBytes    = 8
	recentPacks = 32
	largestPack = 1 << 28 // bytes; anything larger is not a pack
)

// NewStore returns the store of a function, whose JSON must hold all that the vectors depend on besides their key. The class of the kernels and the
// version of the numerics are added to it, so stored vectors have the bits that this process would compute.
func NewStore(b storage.Bucket, function any, l Layout) (*Store, error) {
	text, err := json.Marshal([]any{function, l.Width, kernel.Class(), version.Numerics()})
	if err != nil {
		return nil, fmt.Errorf("name the stored features: %w", err)
	}
	s := &Store{layout: l, packs: map[string]*pack{}, places: map[uint64]place{}, added: map[uint64]int{}}
	s.bucket = storage.Prefix(b, fmt.Sprintf("%.16x", sha256.Sum256(text)))
	if u, err := url.Parse(s.bucket.URL()); err == nil && u.Scheme == "file" {
		s.folder = u.Path
	}
	if l.Cells > 0 {
		s.cells, err = NewStore(b, []any{function, "cells"}, Layout{Width: l.Cells, Half: true})
	}
	return s, err
}

// Cells returns the part of the store that has the maps of Layout.Cells, for reading; nil if there are none.
func (s *Store) Cells() *Store { return s.cells }

// Name is the same for all stores of the same vectors in the same bucket.
func (s *Store) Name() string {
	if s.cells != nil {
		return s.cells.Name()
	}
	return s.bucket.URL() + s.layout.extension()
}

// Scatter prepares for reads in random order, from more packs than memory holds. The packs of a remote bucket are then kept in a cache on disk. Where
// that is nil or too small, each vector takes a request.
func (s *Store) Scatter(disk *diskcache.Cache) {
	if s.scattered = true; s.folder == "" {
		s.disk = disk
	}
	if s.cells != nil {
		s.cells.Scatter(disk)
	}
}

func (s *Store) entryBytes() int { return keyBytes + s.layout.bytes() }

// Refresh finds the packs that others have written.
func (s *Store) Refresh(ctx context.Context) error {
	objects, err := s.bucket.List(ctx, "")
	if err != nil {
		return err
	}
	entry := int64(s.entryBytes())
	objects = slices.DeleteFunc(objects, func(o storage.Object) bool {
		return s.packs[o.Key] != nil || filepath.Ext(o.Key) != s.layout.extension() || o.Size%entry != 0 || o.Size > largestPack
	})
	keys := make([][]byte, len(objects))
	group, reading := errgroup.WithContext(ctx)
	group.SetLimit(16)
	for i, o := range objects {
		group.Go(func() (err error) {
			keys[i], err = s.readRange(reading, o.Key, 0, int(o.Size/entry)*keyBytes)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for i, o := range objects {
		s.index(o.Key, keys[i])
	}
	if s.cells != nil {
		return s.cells.Refresh(ctx)
	}
	return nil
}

// readRange returns nil if the pack has been deleted or cut short.
func (s *Store) readRange(ctx context.Context, name string, offset, length int) ([]byte, error) {
	data := make([]byte, length)
	r, err := s.bucket.Get(ctx, name, int64(offset), int64(length))
	if err == nil {
		defer r.Close()
		_, err = io.ReadFull(r, data)
	}
	if errors.Is(err, storage.ErrNotFound) || s.folder != "" && (err == io.EOF || err == io.ErrUnexpectedEOF) {
		return nil, nil
	}
	return data, err
}

func (s *Store) index(name string, keys []byte) {
	if len(keys) == 0 {
		return
	}
	if s.inUse == nil && s.folder != "" {
		s.inUse = system.Share(s.folder)
	}
	p := &pack{name: name, count: len(keys) / keyBytes}
	for row := range p.count {
		s.places[binary.LittleEndian.Uint64(keys[row*keyBytes:])] = place{p, row}
	}
	s.packs[name] = p
}

// Has reports whether a key was added, or was in the bucket at the last Refresh.
func (s *Store) Has(key uint64) bool {
	_, added := s.added[key]
	return (added || s.places[key].pack != nil) && (s.cells == nil || s.cells.Has(key))
}

// Keys lists those of all packs, in no order.
func (s *Store) Keys() []uint64 { return slices.Collect(maps.Keys(s.places)) }

// Add puts a vector into the next pack, unless that has its key already. It returns the size of that pack in bytes.
func (s *Store) Add(key uint64, vector []float32) (pending int) {
	if s.cells != nil {
		pending, vector = s.cells.Add(key, vector[s.layout.Width:]), vector[:s.layout.Width]
	}
	if _, again := s.added[key]; !again {
		s.added[key] = len(s.added)
		s.keys, s.values = binary.LittleEndian.AppendUint64(s.keys, key), s.layout.encode(s.values, vector)
	}
	return pending + len(s.keys) + len(s.values)
}

// Flush writes what was added as one pack. After an error it can be called again.
func (s *Store) Flush(ctx context.Context) error {
	if s.cells != nil {
		if err := s.cells.Flush(ctx); err != nil {
			return err
		}
	}
	if len(s.keys) == 0 {
		return nil
	}
	data := slices.Concat(s.keys, s.values)
	name := s.packName(data)
	if err := storage.WriteAll(ctx, s.bucket, name, data); err != nil {
		return err
	}
	s.index(name, s.keys)
	if s.layout.Half && s.folder == "" { // a detector's patches are large, and are read again at once
		s.remember(s.packs[name], data)
	}
	s.keys, s.values = s.keys[:0], s.values[:0]
	clear(s.added)
	return nil
}

func (s *Store) packName(data []byte) string {
	return fmt.Sprintf("%x%s", sha256.Sum256(data), s.layout.extension())
}

// Append appends the vector of a key without its Cells, and reports whether there is one. It deletes a damaged pack, whose keys are missing from then on.
func (s *Store) Append(ctx context.Context, to []float32, key uint64) (_ []float32, found bool, err error) {
	if row, ok := s.added[key]; ok {
		return s.layout.decode(to, s.values[row*s.layout.bytes():]), true, nil
	}
	for try := 0; try < 2 && s.places[key].pack != nil; try++ {
		at := s.places[key]
		values, err := s.read(ctx, at)
		if err != nil {
			return to, false, err
		}
		if values != nil {
			return s.layout.decode(to, values), true, nil
		}
		if err := s.remove(ctx, at.pack); err != nil {
			return to, false, err
		}
	}
	return to, false, nil
}

// read returns a vector's bytes, or nil if its pack is damaged or gone. The first read of a pack verifies all of it.
func (s *Store) read(ctx context.Context, at place) ([]byte, error) {
	p := at.pack
	offset := p.count*keyBytes + at.row*s.layout.bytes()
	switch {
	case p.data != nil:
		return p.data[offset:], nil
	case p.verified && (s.folder != "" || s.layout.Half || s.scattered):
		if values, ok := s.fromDisk(p, offset, s.layout.bytes()); ok {
			return values, nil
		}
		return s.readRange(ctx, p.name, offset, s.layout.bytes())
	}
	data, err := s.load(ctx, p)
	if data == nil {
		return nil, err
	}
	if s.folder != "" {
		_ = os.Chtimes(filepath.Join(s.folder, p.name), time.Time{}, time.Now()) // so that what is in use is freed last
	}
	s.remember(p, data)
	return data[offset:], nil
}

// remember keeps a pack's verified data in memory, in place of the oldest.
func (s *Store) remember(p *pack, data []byte) {
	keep := recentPacks
	if s.folder != "" || s.scattered {
		keep = 1
	}
	p.verified, p.data, s.recent = true, data, append(s.recent, p)
	for len(s.recent) > keep {
		s.recent[0].data, s.recent = nil, s.recent[1:]
	}
}

// load returns a whole pack, or nil if it is damaged or gone.
func (s *Store) load(ctx context.Context, p *pack) ([]byte, error) {
	size := p.count * s.entryBytes()
	if data, ok := s.fromDisk(p, 0, size); ok && s.packName(data) == p.name {
		return data, nil
	}
	data, err := storage.ReadSized(ctx, s.bucket, p.name, int64(size))
	if err != nil && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, storage.ErrSize) {
		return nil, err
	}
	if err != nil || s.packName(data) != p.name {
		return nil, nil
	}
	if s.disk != nil {
		s.disk.Drop(p.piece()) // it may be there, but damaged
		s.disk.Add(ctx, p.piece(), data)
	}
	return data, nil
}

func (s *Store) fromDisk(p *pack, offset, length int) ([]byte, bool) {
	if s.disk == nil {
		return nil, false
	}
	return s.disk.Read(p.piece(), int64(offset), int64(length))
}

// piece is a pack's name in the cache on disk.
func (p *pack) piece() string { return "features-" + p.name }

// remove deletes packs, and indexes the others again, since they may have some of the same keys.
func (s *Store) remove(ctx context.Context, packs ...*pack) error {
	clear(s.packs)
	clear(s.places)
	for _, p := range packs {
		if err := s.bucket.Delete(ctx, p.name); err != nil {
			return err
		}
	}
	return s.Refresh(ctx)
}

// Compact merges small packs once there are many, as after a command was called for one image at a time.
func (s *Store) Compact(ctx context.Context) error {
	const many = 64
	small := slices.DeleteFunc(slices.Collect(maps.Values(s.packs)), func(p *pack) bool { return p.count*s.entryBytes() > PackBytes/many })
	if len(small) < many {
		return nil
	}
	small = small[:min(len(small), 8*many)]
	for _, p := range small {
		data, err := storage.ReadSized(ctx, s.bucket, p.name, int64(p.count*s.entryBytes()))
		if err != nil || s.packName(data) != p.name {
			continue // its vectors can be computed again
		}
		for row := range p.count {
			s.Add(binary.LittleEndian.Uint64(data[row*keyBytes:]), s.layout.decode(nil, data[p.count*keyBytes+row*s.layout.bytes():]))
		}
	}
	if err := s.Flush(ctx); err != nil {
		return err
	}
	return s.remove(ctx, small...)
}
