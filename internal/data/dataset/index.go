package dataset

import (
	"encoding/hex"
	"encoding/json"
	"fmt"

	"pupil/internal/base/plural"
	"pupil/internal/base/schema"
	"pupil/storage"
)

// Limits of what a reader loads at once, in bytes.
const (
	maxManifest = 1 << 28
	maxIndex    = 1 << 30
	maxShard    = 1 << 40
)

// indexVersion is the layout that this package writes and reads.
const indexVersion = 2

// index lists the images of a shard in the order of the tar file.
type index struct {
	Version int     `json:"version"`
	Entries []entry `json:"entries"`
}

// entry is one image of a shard.
type entry struct {
	Name   string `json:"name"`          // of the tar entry
	Offset int64  `json:"offset"`        // of the encoded image in the tar file, bytes
	Size   int64  `json:"size"`          // of the encoded image, bytes
	Label  int    `json:"label"`         // -1 for none
	Sum    string `json:"sum,omitempty"` // Sum of the encoded image

	Target json.RawMessage `json:"target,omitempty"` // see Sample.Target
	Group  string          `json:"group,omitempty"`  // see Sample.Group
}

// sumBytes are those of an image's hash that an index holds.
const sumBytes = 8

func (x index) encode() ([]byte, error) { return json.Marshal(x) }

// decodeIndex reads and checks the index of a shard. Every entry lies inside the shard, after the one before it.
func decodeIndex(data []byte, shard ShardInfo, classes int) ([]entry, error) {
	const shortest = 32                                                                 // bytes of an entry
	x := index{Entries: make([]entry, 0, min(max(shard.Count, 0), len(data)/shortest))} // A list that has grown keeps spare memory.
	if err := schema.Decode(data, indexVersion, &x); err != nil {
		return nil, err
	}
	if len(x.Entries) != shard.Count {
		return nil, fmt.Errorf("%s, the manifest says %d", plural.Count(len(x.Entries), "image"), shard.Count)
	}
	end := int64(0)
	for i, e := range x.Entries {
		switch {
		case storage.ValidateKey(e.Name) != nil:
			return nil, fmt.Errorf("image %d: %q is not a valid name", i, e.Name)
		case e.Offset < end || e.Offset > shard.Size:
			return nil, fmt.Errorf("image %s: offset %d is out of range", e.Name, e.Offset)
		case e.Size < 0 || e.Size > shard.Size-e.Offset:
			return nil, fmt.Errorf("image %s: %d bytes at %d do not fit the shard's %d", e.Name, e.Size, e.Offset, shard.Size)
		case e.Label < -1 || e.Label >= classes:
			return nil, fmt.Errorf("image %s: label %d, but there %s %s", e.Name, e.Label,
				plural.Word(classes, "is", "are"), plural.Count(classes, "class"))
		}
		if sum, err := hex.DecodeString(e.Sum); err != nil || len(sum) != sumBytes {
			return nil, fmt.Errorf("image %s: %q is not a valid checksum", e.Name, e.Sum)
		}
		end = e.Offset + e.Size
	}
	return x.Entries, nil
}
