package dataset

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"pupil/augment"
	"pupil/internal/base/system"
)

// original is what a file gave when it was read first.
type original struct {
	mu      sync.Mutex
	kept    *kept
	reduced *reduced // nil: its image is packed as it is

	pages    int32 // of the file that are not read
	channels int16 // likewise
	read     bool
}

// reduced is a file whose image is packed smaller.
type reduced struct {
	sum   string
	small string // the Sum of the smaller image
	at    int64  // of the smaller image in the file of kept ones
	size  int    // 0: it was not kept

	taken         time.Time // which the smaller image does not say
	width, height int       // of the file
}

// kept are smaller images, which are wanted again when they are packed: to decode a photograph takes many times as long.
type kept struct {
	side int
	file *system.Scratch // nil: there is no room for one, and images are made smaller again
	end  atomic.Int64
}

// put keeps an image, and returns where; size 0 says that it was not possible.
func (k *kept) put(data []byte) (at int64, size int) {
	if k.file == nil {
		return 0, 0
	}
	at = k.end.Add(int64(len(data))) - int64(len(data))
	if _, err := k.file.WriteAt(data, at); err != nil {
		return 0, 0
	}
	return at, len(data)
}

// Smaller lets images whose shorter side has many more pixels than side be read as JPEGs of that size, by all that follows: they are then packed so.
func (s *Source) Smaller(side int) {
	k := &kept{side: side}
	if file, err := system.NewScratch("pupil-smaller-*"); err == nil {
		k.file = file
		s.temporary = append(s.temporary, file)
	}
	originals := make([]original, len(s.Images))
	for i := range s.Images {
		m := &s.Images[i]
		if m.original != nil {
			m.read, m.Stamp = m.Reader(), m.stamp()
		}
		m.original, originals[i].kept = &originals[i], k
	}
}

// smaller returns the image that is packed for the file which read gives.
func (o *original) smaller(ctx context.Context, read func(context.Context) ([]byte, error)) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if r := o.reduced; r != nil && r.size > 0 {
		small := make([]byte, r.size)
		if _, err := o.kept.file.ReadAt(small, r.at); err == nil {
			return small, nil
		}
	}
	data, err := read(ctx)
	if err != nil {
		return nil, err
	}
	if !o.read { // later reads of the same file change nothing, so they may run beside whoever asks about it
		pages, channels := augment.Unread(data)
		o.pages, o.channels, o.read = int32(pages), int16(min(channels, math.MaxInt16)), true
	}
	small := augment.Smaller(data, o.kept.side)
	if !bytes.Equal(small, data) && (o.reduced == nil || Sum(data) != o.reduced.sum) {
		r := &reduced{sum: Sum(data), small: Sum(small), taken: augment.Taken(data)}
		r.at, r.size = o.kept.put(small)
		_, r.width, r.height, _ = augment.Describe(data) // it has been decoded
		o.reduced = r
	}
	return small, nil
}

// reduced returns nil unless the image has been read, and is packed smaller.
func (m Image) reduced() *reduced {
	if m.original == nil {
		return nil
	}
	return m.original.reduced
}

// stamp changes when the packed image does.
func (m Image) stamp() string {
	if m.original == nil {
		return m.Stamp
	}
	return fmt.Sprintf("%s, %d pixels", m.Stamp, m.original.kept.side)
}

// taken is when the image, which was read as data, was taken.
func (m Image) taken(data []byte) time.Time {
	if r := m.reduced(); r != nil {
		return r.taken
	}
	return augment.Taken(data)
}

// Unread returns how many pages and channels of the image's file no network sees. It is known once the image has been read after Smaller.
func (m Image) Unread() (pages, channels int) {
	if m.original == nil {
		return 0, 0
	}
	return int(m.original.pages), int(m.original.channels)
}

// FileSize returns the pixels of the image's file, even if Smaller reduces it.
func (m Image) FileSize(ctx context.Context) (width, height int, err error) {
	data, err := m.Read(ctx)
	if err != nil {
		return 0, 0, err
	}
	if o := m.reduced(); o != nil && o.width > 0 {
		return o.width, o.height, nil
	}
	_, width, height, err = augment.Describe(data)
	return width, height, err
}

// Larger is how many of the images that were read so far are packed smaller.
func (s *Source) Larger() (n int) {
	for _, m := range s.Images {
		if m.reduced() != nil {
			n++
		}
	}
	return n
}

// Original returns the Sum of the larger file that the image is made from, "" for an image that is packed as it is.
func (m Image) Original(ctx context.Context) (string, error) {
	if m.original == nil {
		return "", nil
	}
	if !m.original.read {
		if _, err := m.Read(ctx); err != nil {
			return "", err
		}
	}
	if r := m.reduced(); r != nil {
		return r.sum, nil
	}
	return "", nil
}
