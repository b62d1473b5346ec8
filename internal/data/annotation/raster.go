package annotation

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"image"
	"image/color"
	"image/gif"
	"image/png"
	"io"
	"maps"
	"slices"

	"pupil/augment"
	"pupil/augment/bmp"
	"pupil/augment/tiff"
	"pupil/internal/data/target"
)

// colour is red, green and blue.
type colour [3]uint8

func (c colour) String() string { return fmt.Sprintf("#%02x%02x%02x", c[0], c[1], c[2]) }

func (c colour) grey() bool { return c[0] == c[1] && c[1] == c[2] }

// distance is the largest difference in a channel.
func (c colour) distance(d colour) (most int) {
	for i := range c {
		most = max(most, int(max(c[i], d[i])-min(c[i], d[i])))
	}
	return most
}

// value is a pixel of a mask's file. Whether its index or its colour stands for a class depends on all masks.
type value struct {
	index  int32 // in the palette, or the grey level; -1: it has only a colour
	colour colour
	clear  bool // transparent
}

func colourValue(c colour) value {
	if c.grey() {
		return value{index: int32(c[0]), colour: c}
	}
	return value{index: -1, colour: c}
}

func compareValues(a, b value) int {
	return cmp.Or(cmp.Compare(a.index, b.index), bytes.Compare(a.colour[:], b.colour[:]), cmp.Compare(fmt.Sprint(a.clear), fmt.Sprint(b.clear)))
}

// raster is a decoded mask, at the size at which it will be stored.
type raster struct {
	frame   // of the file
	columns int
	values  []value
	lossy   bool

	predicted bool // see IsPredicted
}

// exactDecoders keep indices, 16 bits and transparency, which augment.Decode turns into colours.
var exactDecoders = map[string]func(io.Reader) (image.Image, error){"PNG": png.Decode, "GIF": gif.Decode, "BMP": bmp.Decode, "TIFF": tiff.Decode}

func readRaster(ctx context.Context, f File) (*raster, error) {
	data, err := f.read(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	r, err := decodeRaster(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f, err)
	}
	r.predicted = target.IsPredicted(data)
	return r, nil
}

func decodeRaster(data []byte) (_ *raster, err error) {
	defer func() {
		if p := recover(); p != nil { // as in augment.Decode
			err = fmt.Errorf("the decoder panicked: %v", p)
		}
	}()
	format, _, _, err := augment.Describe(data)
	if err != nil {
		return nil, err
	}
	r := &raster{lossy: format == "JPEG"}
	var at func(x, y int) value
	if decode := exactDecoders[format]; decode != nil {
		m, err := decode(bytes.NewReader(data))
		if err != nil {
			return nil, fmt.Errorf("the mask is damaged: %w", err)
		}
		r.frame, at = frame{m.Bounds().Dx(), m.Bounds().Dy(), orientation(augment.Orientation(data))}, valuesOf(m)
	} else {
		m, err := augment.Decode(data, 3)
		if err != nil {
			return nil, err
		}
		r.frame, at = frame{m.Width, m.Height, asStored}, func(x, y int) value { return colourValue(colour(m.Pix[3*(y*m.Width+x):])) }
	}
	columns, rows := stored(r.width, r.height)
	r.columns, r.values = columns, make([]value, 0, columns*rows)
	for y := range rows {
		y = (2*y + 1) * r.height / (2 * rows)
		for x := range columns {
			if columns < r.width {
				x = (2*x + 1) * r.width / (2 * columns)
			}
			r.values = append(r.values, at(x, y))
		}
	}
	return r, nil
}

func valuesOf(m image.Image) func(x, y int) value {
	corner := m.Bounds().Min
	switch m := m.(type) {
	case *image.Gray:
		return func(x, y int) value { v := m.Pix[y*m.Stride+x]; return value{index: int32(v), colour: colour{v, v, v}} }
	case *image.RGBA:
		if m.Opaque() {
			return func(x, y int) value { return colourValue(colour(m.Pix[y*m.Stride+4*x:])) }
		}
	case *image.Gray16:
		return func(x, y int) value {
			level := m.Gray16At(corner.X+x, corner.Y+y).Y
			if level%257 == 0 { // 8 bits that were widened
				level /= 257
			}
			v := uint8(min(level, 255))
			return value{index: int32(level), colour: colour{v, v, v}}
		}
	case *image.Paletted:
		palette := paletteValues(m.Palette)
		return func(x, y int) value { return palette[m.Pix[y*m.Stride+x]] }
	}
	return func(x, y int) value { return valueOf(m.At(corner.X+x, corner.Y+y)) }
}

func valueOf(c color.Color) value {
	n := color.NRGBAModel.Convert(c).(color.NRGBA)
	if n.A < 32 { // an overlay may be faint
		return value{index: -1, clear: true}
	}
	return colourValue(colour{n.R, n.G, n.B})
}

// paletteValues gives each entry its index, unless the palette only stands for grey levels.
func paletteValues(palette color.Palette) (values [256]value) {
	for i, c := range palette[:min(len(palette), len(values))] {
		values[i] = valueOf(c)
	}
	if slices.ContainsFunc(values[:], func(v value) bool { return !v.colour.grey() }) {
		for i := range values {
			values[i].index = int32(i)
		}
	}
	return values
}

// usage counts the pixels of a value, and those that are amid their like.
type usage struct{ all, solid int }

func (r *raster) histogram() map[value]usage {
	const most = 1 << 16 // values; a photograph has more, and they would only take memory
	counts, w := map[value]usage{}, r.columns
	for start := 0; start < len(r.values); {
		v, end, solid := r.values[start], start+1, 0
		for ; end < len(r.values) && r.values[end] == v; end++ {
			if mid := end - 1; mid > start && mid >= w && mid+w < len(r.values) && r.values[mid-w] == v && r.values[mid+w] == v {
				solid++
			}
		}
		if u, known := counts[v]; known || len(counts) < most {
			counts[v] = usage{u.all + end - start, u.solid + solid}
		}
		start = end
	}
	return counts
}

// tolerance is how far JPEG moves a colour, away from edges.
const tolerance = 40

// principal returns the values that stand for classes. If the mask is soft, it also has blends of these, from JPEG or anti-aliasing. Indices below listed
// are known to be classes. It returns nothing for a photograph.
func (r *raster) principal(listed int) (values []value, soft bool) {
	counts := r.histogram()
	all := slices.SortedFunc(maps.Keys(counts), compareValues)
	solids, blends := 0, 0
	for _, v := range all {
		if counts[v].solid > 0 {
			solids++
		} else if (v.index < 0 || int(v.index) >= listed) && slices.ContainsFunc(v.colour[:], func(c uint8) bool { return c >= 32 && c < 224 }) {
			blends++
		}
	}
	if !r.lossy && blends <= max(3, solids/2) && len(all) <= 256 {
		return all, false
	}
	slices.SortStableFunc(all, func(a, b value) int {
		return cmp.Or(counts[b].solid-counts[a].solid, counts[b].all-counts[a].all)
	})
	covered := 0
	for _, v := range all {
		near := slices.ContainsFunc(values, func(p value) bool { return p.clear == v.clear && p.colour.distance(v.colour) <= tolerance })
		extreme := v.colour == colour{} || v.colour == colour{255, 255, 255} // a thin line has no solid pixel
		if !near && (counts[v].solid >= 4 || extreme && counts[v].all >= 4) {
			values, near = append(values, v), true
		}
		if near {
			covered += counts[v].all
		}
	}
	core := 0
	for _, v := range all {
		if slices.ContainsFunc(values, func(p value) bool { return p.colour.distance(v.colour) <= 3 }) {
			core += counts[v].all
		}
	}
	if 2*core < len(r.values) || 4*covered < 3*len(r.values) {
		return nil, true
	}
	return values, true
}

// LooksLikeMask reports whether an image consists of a few flat values.
func LooksLikeMask(ctx context.Context, f File) bool {
	data, err := f.read(ctx)
	return err == nil && flatValues(data) > 0
}

// flatValues counts the values of an encoded mask. It returns 0 for a photograph.
func flatValues(data []byte) int {
	r, err := decodeRaster(data)
	if err != nil {
		return 0
	}
	values, _ := r.principal(0)
	return len(values)
}

// CouldMask reports whether one encoded image looks like a mask, and another like a photograph of the same size.
func CouldMask(mask, photo []byte) bool {
	const most = 40 // values of a mask; a small grey photograph has more
	a, ok := describe(mask)
	if b, also := describe(photo); !ok || !also || a.width != b.width || a.height != b.height {
		return false
	}
	if n := flatValues(mask); n == 0 || n > most {
		return false
	}
	return flatValues(photo) == 0
}
