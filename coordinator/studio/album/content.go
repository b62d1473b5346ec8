package album

import (
	"context"
	"encoding/binary"
	"path/filepath"
	"time"

	"pupil/augment"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
	"pupil/internal/learn/review"
)

// content is what is known of a file, apart from features. It is immutable.
type content struct {
	sum    uint64 // the start of its SHA-256
	taken  time.Time
	pixels *review.Pixels
	fault  string // why it cannot be read; the other fields are then empty
}

// Sum is how settings name an image.
func (p *content) Sum() string { return Sum(p.sum).String() }

func (a *Album) readFile(f File) ([]byte, error) {
	return imagefile.ReadFile(filepath.Join(a.config.Pictures, f.Class, filepath.FromSlash(f.Name)), imagefile.Packed)
}

// read returns what is known of a file, and the image as networks get it.
func (a *Album) read(ctx context.Context, f File) (*content, []byte, error) {
	data, err := a.readFile(f)
	if err != nil {
		return nil, nil, err
	}
	sum := SumOf(data)
	if data, err = heif.Convert(ctx, data); err != nil {
		return nil, nil, err
	}
	p, small := &content{sum: uint64(sum), taken: augment.Taken(data)}, augment.Smaller(data, imagefile.Side)
	p.pixels, err = review.Measure(small)
	return p, small, err
}

// encode gives the sum, the time in seconds, and the pixels.
func (p *content) encode() ([]byte, error) {
	return p.pixels.AppendBinary(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, p.sum), uint64(p.taken.Unix())))
}

// decodeContent returns nil for what encode has not written.
func decodeContent(data []byte) *content {
	pixels := new(review.Pixels)
	if len(data) < 16 || pixels.UnmarshalBinary(data[16:]) != nil {
		return nil
	}
	return &content{sum: binary.LittleEndian.Uint64(data), taken: time.Unix(int64(binary.LittleEndian.Uint64(data[8:])), 0).UTC(), pixels: pixels}
}
