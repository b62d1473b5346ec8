package studio

import (
	"bytes"
	"container/list"
	"context"
	"fmt"
	"os"
	"sync"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/base/bounded"
	"pupil/internal/base/system"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
)

const (
	thumbnailSide  = 240      // pixels of the longer side
	previewSide    = 1600     // likewise
	fullSide       = 16384    // likewise, for the zoom
	thumbnailBytes = 32 << 20 // of all that are kept
)

// thumbnails keeps small forms of images: those that were asked for last.
type thumbnails struct {
	mu    sync.Mutex
	known map[string]*list.Element
	order list.List // the newest first
	bytes int

	once  sync.Once
	slots chan struct{} // images are large while they are decoded
}

type thumbnail struct {
	key  string
	data []byte
}

// of returns an image's small form, and what changes when the image does.
func (t *thumbnails) of(ctx context.Context, file string, side int) (data []byte, tag string, err error) {
	info, err := os.Stat(file)
	if err != nil {
		return nil, "", missing(err)
	}
	tag = fmt.Sprintf(`"%x-%x-%x"`, side, info.Size(), info.ModTime().UnixNano())
	key := file + tag
	if data := t.get(key); data != nil {
		return data, tag, nil
	}
	t.once.Do(func() { t.slots = make(chan struct{}, system.Threads()) })
	t.slots <- struct{}{}
	defer func() { <-t.slots }()
	encoded, err := imagefile.ReadFile(file, imagefile.Packed)
	if bounded.Refused(err) {
		return nil, "", rejection{err}
	}
	if err != nil {
		return nil, "", missing(err)
	}
	if encoded, err = heif.Convert(ctx, encoded); err != nil {
		return nil, "", refuse("%w", err)
	}
	img, err := augment.DecodeAtLeast(encoded, 3, side)
	if err != nil {
		return nil, "", refuse("%w", err)
	}
	var b bytes.Buffer
	if err := sheet.WriteThumbnail(&b, img, side); err != nil {
		return nil, "", err
	}
	if side < fullSide { // a whole photograph would crowd out hundreds of thumbnails
		t.put(key, b.Bytes())
	}
	return b.Bytes(), tag, nil
}

func (t *thumbnails) get(key string) []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.known[key]
	if e == nil {
		return nil
	}
	t.order.MoveToFront(e)
	return e.Value.(thumbnail).data
}

func (t *thumbnails) put(key string, data []byte) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.known == nil {
		t.known = map[string]*list.Element{}
	}
	if t.known[key] != nil {
		return
	}
	t.known[key] = t.order.PushFront(thumbnail{key, data})
	for t.bytes += len(data); t.bytes > thumbnailBytes; {
		last := t.order.Remove(t.order.Back()).(thumbnail)
		delete(t.known, last.key)
		t.bytes -= len(last.data)
	}
}
