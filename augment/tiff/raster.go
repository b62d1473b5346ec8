package tiff

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Values of the tag SampleFormat.
const (
	unsigned = 1
	signed   = 2
	floating = 3
)

// maxValues bounds a Raster at 512 MB.
const maxValues = 1 << 27

// Raster is an image with the values that its file stores.
type Raster struct {
	Width, Height int
	Channels      int       // 1 grey or 3 RGB; 2 and 4 end with alpha, which is 0..1 and has not been multiplied in
	White         float32   // 255 or 65535; 0: the samples are floats, signed or 32 bits wide, and no value means white
	Values        []float32 // [Height, Width, Channels]; NaN: no data
}

// NewRaster returns a raster of zeros, unless it is too large.
func NewRaster(width, height, channels int, white float32) (*Raster, error) {
	if width*height*channels > maxValues {
		return nil, fmt.Errorf("it has %d x %d x %d values, but the limit at this depth is %d million; make it smaller", width, height, channels, maxValues/1_000_000)
	}
	return &Raster{width, height, channels, white, make([]float32, width*height*channels)}, nil
}

// Layout is what the header of a file says about its samples.
type Layout struct {
	Bits      int  // of a grey or RGB sample; 0: the colours are of another kind
	Alpha     bool // a channel is declared as alpha
	GreyAlpha bool // that is in a grey image, where Decode ignores it
	Unread    int  // channels that are neither colours nor alpha
	Pages     int  // images, not counting thumbnails and masks
}

// LayoutOf reads the header. It returns the zero Layout if that is broken.
func LayoutOf(data []byte) Layout {
	d, err := open(data)
	if err != nil {
		return Layout{}
	}
	l := Layout{Alpha: d.greyAlpha() || d.photometric == rgb && d.kept == 4, GreyAlpha: d.greyAlpha(), Pages: d.pages()}
	if d.photometric <= rgb && d.compression != jpegs {
		l.Bits = d.bits
	}
	l.Unread = max(0, d.samples-d.kept)
	if l.GreyAlpha {
		l.Unread--
	}
	return l
}

func (d *decoder) greyAlpha() bool {
	return d.photometric <= blackIsZero && d.samples > 1 && (d.extra == 1 || d.extra == 2)
}

// pages counts the images in the chain of directories.
func (d *decoder) pages() (n int) {
	const subfileType, reducedOrMask = 254, 1 | 4
	size := uint64(len(d.data))
	seen, room := map[uint64]bool{0: true}, size // directories that overlap soon use up the room
	for at := uint64(d.order.Uint32(d.data[4:])); !seen[at] && at+2 <= size; {
		seen[at] = true
		length := 12 * uint64(d.order.Uint16(d.data[at:]))
		if at+2+length+4 > size || length > room {
			return max(n, 1)
		}
		var kind []uint32
		if entry := d.data[at+2:]; length > 0 && d.order.Uint16(entry) == subfileType { // tags are sorted, and none is lower
			kind = d.values(entry, 1)
		}
		if len(kind) == 0 || kind[0]&reducedOrMask == 0 {
			n++
		}
		at, room = uint64(d.order.Uint32(d.data[at+2+length:])), room-length
	}
	return n
}

// DecodeRaster reads the first image of a file whose Layout has Bits, and whose size the caller has checked.
func DecodeRaster(data []byte) (*Raster, error) {
	d, err := open(data)
	if err == nil {
		err = d.check()
	}
	switch {
	case err != nil:
		return nil, err
	case d.photometric > rgb || d.compression == jpegs:
		return nil, errKind
	case d.format < unsigned || d.format > floating || d.format == floating && d.bits == 8:
		return nil, errors.New("tiff: its samples are neither integers nor floats; save it as PNG")
	case d.greyAlpha():
		d.kept = 2
	}
	var white float32
	if d.format == unsigned && d.bits <= 16 {
		white = float32(int(1)<<d.bits - 1)
	}
	if d.raster, err = NewRaster(d.width, d.height, d.kept, white); err != nil {
		return nil, err
	}
	if err := d.blocks(); err != nil {
		return nil, err
	}
	d.dropFalseAlpha()
	d.interpret()
	return d.raster, nil
}

// value is the sample that raw begins with.
func (d *decoder) value(raw []byte) float32 {
	switch v := d.load(raw); {
	case d.format == unsigned:
		return float32(v)
	case d.format == signed:
		return float32(int64(v<<(64-d.bits)) >> (64 - d.bits))
	case d.bits == 16:
		return half(uint16(v))
	case d.bits == 32:
		return math.Float32frombits(uint32(v))
	default:
		return float32(math.Float64frombits(v))
	}
}

// half is the value of an IEEE 754 binary16.
func half(h uint16) float32 {
	exponent, fraction := int(h>>10&31), float64(h&1023)
	if exponent == 31 {
		return float32(math.NaN())
	} else if exponent > 0 {
		fraction += 1024
	}
	return float32(math.Ldexp(fraction, max(exponent, 1)-25)) * (1 - 2*float32(h>>15))
}

// opaque is the value of alpha that hides what is behind.
func (d *decoder) opaque() float32 {
	if d.format == floating {
		return 1
	}
	return float32(math.Ldexp(1, d.bits-int(d.format-unsigned)) - 1)
}

// dropFalseAlpha removes a deep alpha channel that never comes near opaque, or goes far beyond it: programs declare any fourth channel as alpha.
func (d *decoder) dropFalseAlpha() {
	r := d.raster
	if d.kept%2 == 1 || d.bits == 8 {
		return
	}
	var highest float32
	for pixel := range slices.Chunk(r.Values, d.kept) {
		highest = max(highest, pixel[d.kept-1])
	}
	if share := highest / d.opaque(); share == 0 || share >= 0.5 && share <= 2 {
		return
	}
	colours := r.Values[:0]
	for pixel := range slices.Chunk(r.Values, d.kept) {
		colours = append(colours, pixel[:d.kept-1]...)
	}
	r.Values, r.Channels, d.kept, d.extra = colours, d.kept-1, d.kept-1, 0
}

// interpret brings the stored values into the form that Raster describes.
func (d *decoder) interpret() {
	r, colours := d.raster, d.kept-1+d.kept%2
	missing, err := strconv.ParseFloat(strings.Trim(string(d.noData), "\x00 "), 64)
	if err != nil || r.White > 0 {
		missing = math.NaN()
	}
	opaque := d.opaque()
	for pixel := range slices.Chunk(r.Values, d.kept) {
		alpha := float32(1)
		if colours < d.kept {
			alpha = min(max(pixel[colours]/opaque, 0), 1)
			pixel[colours] = alpha
		}
		for c, v := range pixel[:colours] {
			if v == float32(missing) || !(v > -1e30 && v < 1e30) { // the extremes of float32 are the usual marks for no data
				v = float32(math.NaN())
			}
			if d.extra == 1 && alpha > 0 {
				v /= alpha
			}
			if d.photometric == whiteIsZero {
				v = r.White - v
			}
			pixel[c] = v
		}
	}
}

// Encode writes a raster without alpha as an uncompressed file with an EXIF orientation: in 16 bits if its White is 65535, else in float32.
func (r *Raster) Encode(orientation int) []byte {
	bits, format, photometric := 32, floating, blackIsZero
	if r.White == math.MaxUint16 {
		bits, format = 16, unsigned
	}
	if r.Channels == 3 {
		photometric = rgb
	}
	const header, short, long = 8, 3, 4
	order, size := binary.LittleEndian, len(r.Values)*bits/8
	file := order.AppendUint32([]byte("II*\x00"), uint32(header+size))
	for _, v := range r.Values {
		if bits == 16 {
			file = order.AppendUint16(file, uint16(v+0.5))
		} else {
			file = order.AppendUint32(file, math.Float32bits(v))
		}
	}
	entries := [][3]int{
		{256, long, r.Width},
		{257, long, r.Height},
		{258, short, bits},
		{262, short, photometric},
		{273, long, header},
		{274, short, orientation},
		{277, short, r.Channels},
		{279, long, size},
		{339, short, format},
	}
	file = order.AppendUint16(file, uint16(len(entries)))
	for _, e := range entries {
		file = order.AppendUint16(order.AppendUint16(file, uint16(e[0])), uint16(e[1]))
		file = order.AppendUint32(order.AppendUint32(file, 1), uint32(e[2]))
	}
	return order.AppendUint32(file, 0)
}
