package dataset

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"pupil/augment"
	"pupil/internal/base/system"
)

// original is what a file gave when it was read first.
type original struct {
	mu    sync.Mutex
	read  bool
	sum   string // "": its image is packed as it is
	small string // the Sum of the smaller image
	at    int64  // of the smaller image in the file of kept ones
	size  int    // 0: it was not kept

	taken time.Time // which the smaller image does not say

	width, height   int // of the file; 0: its image is packed as it is
	pages, channels int // of the file that are not read
}

// kept are smaller images, which are wanted again when they are packed: to decode a photograph takes many times as long.
type kept struct {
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
	k := new(kept)
	if file, err := system.NewScratch("pupil-smaller-*"); err == nil {
		k.file = file
		s.temporary = append(s.temporary, file)
	}
	for i := range s.Images {
		m := &s.Images[i]
		read, from := m.read, new(original)
		m.original = from
		m.Stamp = fmt.Sprintf("%s, %d pixels", m.Stamp, side)
		m.read = func(ctx context.Context) ([]byte, error) {
			from.mu.Lock()
			defer from.mu.Unlock()
			if from.size > 0 {
				small := make([]byte, from.size)
				if _, err := k.file.ReadAt(small, from.at); err == nil {
					return small, nil
				}
			}
			data, err := read(ctx)
			if err != nil {
				return nil, err
			}
			if !from.read { // later reads of the same file change nothing, so they may run beside whoever asks about it
				from.pages, from.channels = augment.Unread(data)
				from.read = true
			}
			small := augment.Smaller(data, side)
			if !bytes.Equal(small, data) && Sum(data) != from.sum {
				from.sum, from.small, from.taken = Sum(data), Sum(small), augment.Taken(data)
				from.at, from.size = k.put(small)
				_, from.width, from.height, _ = augment.Describe(data) // it has been decoded
			}
			return small, nil
		}
	}
}

// taken is when the image, which was read as data, was taken.
func (m Image) taken(data []byte) time.Time {
	if m.original != nil && m.original.sum != "" {
		return m.original.taken
	}
	return augment.Taken(data)
}

// Unread returns how many pages and channels of the image's file no network sees. It is known once the image has been read after Smaller.
func (m Image) Unread() (pages, channels int) {
	if m.original == nil {
		return 0, 0
	}
	return m.original.pages, m.original.channels
}

// FileSize returns the pixels of the image's file, even if Smaller reduces it.
func (m Image) FileSize(ctx context.Context) (width, height int, err error) {
	data, err := m.Read(ctx)
	if err != nil {
		return 0, 0, err
	}
	if o := m.original; o != nil && o.width > 0 {
		return o.width, o.height, nil
	}
	_, width, height, err = augment.Describe(data)
	return width, height, err
}

// Larger is how many of the images that were read so far are packed smaller.
func (s *Source) Larger() (n int) {
	for _, m := range s.Images {
		if m.original != nil && m.original.sum != "" {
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
		if _, err := m.read(ctx); err != nil {
			return "", err
		}
	}
	return m.original.sum, nil
}
