package teachercache

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"

	"pupil/storage/diskcache"
	"pupil/worker/feed"
)

// Images is the part of a folder that has single views of one Identity, whose Batch, Lanes and Chunk do not matter. It implements feed.ImageCache.
//
// A piece has the records of neighbouring images in one epoch: what the teacher makes of each, and a checksum. One that was not written yet is zeros, and
// so has a wrong one.
type Images struct {
	disk   *diskcache.Cache
	digest [sha256.Size]byte
	prefix string // of its pieces' names
	pooled int
	values int // of an image: pooled features, and logits
}

var _ feed.ImageCache = (*Images)(nil)

const (
	imagesOfPiece = 256
	checkBytes    = 8
)

// NewImages returns the views of an identity in a folder. Without one it is in DefaultFolder, with diskcache's default size.
func NewImages(disk *diskcache.Cache, id Identity, shape Shape) (*Images, error) {
	id.Batch, id.Lanes, id.Chunk = 0, 0, 0
	text, err := json.Marshal(id)
	if err != nil {
		return nil, fmt.Errorf("teacher cache: %w", err)
	}
	if disk == nil {
		disk = diskcache.New(DefaultFolder(), diskcache.DefaultSize, nil)
	}
	c := &Images{digest: sha256.Sum256(text), pooled: shape.Pooled, values: shape.Pooled + shape.Logits}
	c.prefix = "views-" + hex.EncodeToString(c.digest[:16])
	c.disk = disk.Pin(c.prefix)
	return c, nil
}

// DefaultFolder is where views are kept when no folder is named.
func DefaultFolder() string { return diskcache.DefaultFolder("teacher") }

// Room is how many bytes the outputs of some views need, and how many the folder has.
func (c *Images) Room(views int) (need, have int64) {
	return int64(views) * int64(4*c.values+checkBytes), c.disk.Capacity()
}

// place is where a view's record stands.
func (c *Images) place(image, epoch int) (piece string, offset int64) {
	size := 4*c.values + checkBytes
	return fmt.Sprintf("%s-%d-%d", c.prefix, epoch, image/imagesOfPiece), int64(image % imagesOfPiece * size)
}

// Load implements feed.ImageCache.
func (c *Images) Load(image, epoch int) (feed.Outputs, bool) {
	piece, offset := c.place(image, epoch)
	data, ok := c.disk.Read(piece, offset, int64(4*c.values+checkBytes))
	if !ok || !bytes.Equal(data[4*c.values:], c.check(image, epoch, data[:4*c.values])) {
		return feed.Outputs{}, false
	}
	values := make([]float32, c.values)
	for i := range values {
		values[i] = math.Float32frombits(binary.LittleEndian.Uint32(data[4*i:]))
	}
	return feed.Outputs{Pooled: values[:c.pooled:c.pooled], Logits: values[c.pooled:]}, true
}

// Store implements feed.ImageCache.
func (c *Images) Store(ctx context.Context, image, epoch int, o feed.Outputs) {
	if len(o.Pooled) != c.pooled || len(o.Pooled)+len(o.Logits) != c.values {
		return
	}
	data := make([]byte, 0, 4*c.values+checkBytes)
	for _, values := range [][]float32{o.Pooled, o.Logits} {
		for _, v := range values {
			data = binary.LittleEndian.AppendUint32(data, math.Float32bits(v))
		}
	}
	piece, offset := c.place(image, epoch)
	c.disk.Write(ctx, piece, offset, append(data, c.check(image, epoch, data)...))
}

// check is a record's checksum: of what it belongs to, and of its values.
func (c *Images) check(image, epoch int, values []byte) []byte {
	h := sha256.New()
	h.Write(c.digest[:])
	h.Write(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, uint64(image)), uint64(epoch)))
	h.Write(values)
	return h.Sum(nil)[:checkBytes]
}
