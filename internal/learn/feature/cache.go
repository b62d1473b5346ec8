// Package feature keeps vectors that are expensive to compute, such as a teacher's features of an image, in a bounded folder that all commands and
// processes share. It never fails its user: a damaged entry, or a folder that cannot be written, is a cache miss. A [Store] keeps such vectors in a bucket.
//
// An entry is a file of little-endian float32 values and their checksum, named by the SHA-256 of what they were computed from. The folder has 256
// parts, each a diskcache with its share of the limit. A process lists a part before it first writes to it, so one new image lists few of the entries.
package feature

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"

	"pupil/internal/base/disk"
	"pupil/internal/base/version"
	"pupil/internal/kernel"
	"pupil/storage/diskcache"
)

// DefaultSize is the limit where the environment sets none.
const DefaultSize = 2e9

// The variables that FromEnvironment reads.
const (
	FolderVariable = "PUPIL_FEATURE_CACHE_DIR"
	SizeVariable   = "PUPIL_FEATURE_CACHE_SIZE"
)

// block is what the smallest file takes of most disks. Entries are padded to it, so that the limit counts what they really take.
const block = 4096

// Cache is a folder of vectors. It is safe for concurrent use, by several processes too. A nil Cache keeps nothing.
type Cache struct {
	folder string
	parts  [256]*diskcache.Cache
	failed atomic.Bool
}

// New returns the cache in a folder, which is made when it is first written to, with a limit in bytes.
func New(folder string, limit int64) *Cache {
	c := &Cache{folder: folder}
	for i := range c.parts {
		c.parts[i] = diskcache.New(filepath.Join(folder, fmt.Sprintf("%02x", i)), limit/int64(len(c.parts)), nil)
	}
	return c
}

// FromEnvironment returns the cache that the variables describe, by default pupil/features in the user's cache folder. It is nil for the size 0, and for a
// user without a home: in a temporary folder others could plant entries.
func FromEnvironment(getenv func(string) string) (*Cache, error) {
	limit := int64(DefaultSize)
	if text := getenv(SizeVariable); text != "" {
		var err error
		if limit, err = diskcache.ParseSize(text); err != nil {
			return nil, fmt.Errorf("%s: %w", SizeVariable, err)
		}
	}
	folder := getenv(FolderVariable)
	if base, err := os.UserCacheDir(); folder == "" && err == nil {
		folder = filepath.Join(base, "pupil", "features")
	}
	if limit == 0 || folder == "" {
		return nil, nil
	}
	return New(folder, limit), nil
}

// Warning is a sentence for the user if a vector could not be stored, else "".
func (c *Cache) Warning() string {
	if c == nil || !c.failed.Load() {
		return ""
	}
	return fmt.Sprintf("the feature cache in %s is read-only, full or too small, so features will be computed again; set %s to move it, or %s to resize it (0: off)",
		c.folder, FolderVariable, SizeVariable)
}

// Vectors are the results of one function in a cache, by their inputs. A nil Vectors keeps nothing.
type Vectors struct {
	cache    *Cache
	function [sha256.Size]byte
	width    int
}

// Of returns the vectors of width values that one function computes. The JSON of function must hold all that they depend on besides the input, such as a
// model's digest. The class of the kernels and the fingerprint of this program are added to it: other builds may compute other bits.
func (c *Cache) Of(function any, width int) *Vectors {
	if c == nil {
		return nil
	}
	program, err := version.Fingerprint()
	if err != nil {
		return nil
	}
	text, err := json.Marshal([]any{function, width, kernel.Class(), program})
	if err != nil {
		return nil
	}
	return &Vectors{cache: c, function: sha256.Sum256(text), width: width}
}

// Get returns the vector of an input, if it is there and intact.
func (v *Vectors) Get(input []byte) ([]float32, bool) {
	if v == nil {
		return nil, false
	}
	disk.Use(v.cache.folder)
	part, name := v.place(input)
	size := 4 * v.width
	data, ok := part.Read(name, 0, int64(size+sha256.Size))
	if !ok || !bytes.Equal(data[size:], checksum(name, data[:size])) {
		return nil, false
	}
	values := make([]float32, v.width)
	for i := range values {
		values[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
	}
	return values, true
}

// Put stores the vector of an input, if it can. It writes in place: processes that race write the same bytes, and half an entry fails its checksum.
func (v *Vectors) Put(ctx context.Context, input []byte, values []float32) {
	if v == nil || len(values) != v.width {
		return
	}
	part, name := v.place(input)
	data, size := make([]byte, (4*v.width+sha256.Size+block-1)/block*block), 4*v.width
	for i, x := range values {
		binary.LittleEndian.PutUint32(data[4*i:], math.Float32bits(x))
	}
	copy(data[size:], checksum(name, data[:size]))
	err := disk.MkdirAll(v.cache.folder, 0o700) // features reveal much about a private image
	disk.Use(v.cache.folder)
	stored := err == nil && part.Write(ctx, name, 0, data)
	if !stored && ctx.Err() == nil {
		v.cache.failed.Store(true)
	}
}

func (v *Vectors) place(input []byte) (part *diskcache.Cache, name string) {
	sum := sha256.Sum256(append(v.function[:], input...))
	return v.cache.parts[sum[0]], hex.EncodeToString(sum[:])
}

func checksum(name string, values []byte) []byte {
	sum := sha256.Sum256(append([]byte(name), values...))
	return sum[:]
}
