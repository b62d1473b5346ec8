package tiff_test

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/augment/tiff"
	"pupil/internal/base/random"
)

// row is a file of one row of grey pixels with channels of a depth and a SampleFormat.
func row(order binary.AppendByteOrder, width, channels, bits, format uint32, strip []byte, more ...tag) []byte {
	tags := append([]tag{{id: 273}, {id: 279}}, more...)
	for id, v := range map[uint16]uint32{256: width, 257: 1, 258: bits, 262: 1, 277: channels, 339: format} {
		tags = append(tags, tag{id: id, values: []uint32{v}})
	}
	slices.SortFunc(tags, func(a, b tag) int { return int(a.id) - int(b.id) })
	return file(order, tags, strip)
}

func stored(order binary.ByteOrder, values any) []byte {
	b, _ := binary.Append(nil, order, values)
	return b
}

var (
	little, big = binary.LittleEndian, binary.BigEndian
	nan         = float32(math.NaN())

	rasters = map[string]struct {
		file  []byte
		white float32
		want  []float32
	}{
		"uint16":      {row(big, 2, 1, 16, 1, stored(big, []uint16{7, 4095})), 65535, []float32{7, 4095}},
		"int16":       {row(little, 2, 1, 16, 2, stored(little, []int16{-1000, 40})), 0, []float32{-1000, 40}},
		"float16":     {row(little, 2, 1, 16, 3, stored(little, []uint16{0xc000, 0x3e00})), 0, []float32{-2, 1.5}},
		"float64":     {row(big, 2, 1, 64, 3, stored(big, []float64{0.25, math.Inf(1)})), 0, []float32{0.25, nan}},
		"differences": {row(little, 2, 1, 32, 2, stored(little, []int32{70000, -70001}), tag{id: 317, values: []uint32{2}}), 0, []float32{70000, -1}},
		// 1 and 2 are 3f800000 and 40000000, so the sorted bytes are 3f 40 80 00 00 00 00 00.
		"predicted floats": {row(little, 2, 1, 32, 3, []byte{0x3f, 1, 0x40, 0x80, 0, 0, 0, 0}, tag{id: 317, values: []uint32{3}}), 0, []float32{1, 2}},
		"no data":          {row(little, 2, 1, 32, 3, stored(little, []float32{-9999, 3}), tag{id: 42113, raw: []byte("-9999\x00")}), 0, []float32{nan, 3}},
		"grey and alpha":   {row(little, 2, 2, 8, 1, []byte{9, 255, 9, 0}, tag{id: 338, values: []uint32{2}}), 255, []float32{9, 1, 9, 0}},
		"false alpha":      {row(little, 2, 2, 16, 1, stored(little, []uint16{1, 4095, 2, 0}), tag{id: 338, values: []uint32{2}}), 65535, []float32{1, 2}},
		"five channels":    {row(little, 1, 5, 16, 1, stored(little, []uint16{1, 2, 3, 4, 5})), 65535, []float32{1}},
	}
)

func TestRaster(t *testing.T) {
	for name, c := range rasters {
		r, err := tiff.DecodeRaster(c.file)
		if err != nil || r.White != c.white || slices.Compare(r.Values, c.want) != 0 {
			t.Fatalf("%s: %+v, %v; want %v", name, r, err, c.want)
		}
		if r.Channels == 1 {
			if again, err := tiff.DecodeRaster(r.Encode(1)); err != nil || again.White != c.white || slices.Compare(again.Values, c.want) != 0 {
				t.Errorf("%s, encoded again: %+v, %v", name, again, err)
			}
		}
	}
}

func TestUnread(t *testing.T) {
	// chain appends a directory whose only tag is NewSubfileType to a file whose last four bytes link to the next one.
	chain := func(file []byte, kind uint32) []byte {
		file = slices.Clone(file)
		little.PutUint32(file[len(file)-4:], uint32(len(file)))
		return append(append(file, stored(little, []uint16{1, 254, 4})...), stored(little, []uint32{1, kind, 0})...)
	}
	one := (&tiff.Raster{Width: 1, Height: 1, Channels: 1, Values: []float32{0}}).Encode(1)
	loop := slices.Concat(one[:len(one)-4], one[4:8])
	for name, c := range map[string]struct {
		file            []byte
		pages, channels int
	}{
		"three pages": {chain(chain(one, 2), 0), 2, 0}, "a thumbnail": {chain(one, 1), 0, 0}, "a loop": {loop, 0, 0},
		"five channels": {rasters["five channels"].file, 0, 4}, "alpha": {rasters["grey and alpha"].file, 0, 0}, "false alpha": {rasters["false alpha"].file, 0, 1},
	} {
		if pages, channels := augment.Unread(c.file); pages != c.pages || channels != c.channels {
			t.Errorf("%s: %d pages and %d channels are not read", name, pages, channels)
		}
	}
}

func TestDamagedRasters(t *testing.T) {
	for name, c := range rasters {
		s := random.New(random.PurposeTest)
		for range 2000 {
			data := slices.Clone(c.file)
			for range 2 {
				data[s.IntN(len(data))] = byte(s.IntN(256) >> s.IntN(8))
			}
			tiff.LayoutOf(data)
			if _, width, height, err := augment.Describe(data); err != nil || width*height > 1000 {
				continue
			}
			if r, err := tiff.DecodeRaster(data); err == nil && len(r.Values) != r.Width*r.Height*r.Channels {
				t.Fatalf("%s: % x gives %+v", name, data, r)
			}
		}
	}
}

// Without a background in the job, alpha beside grey stays unread, so that such jobs keep their results.
func TestGreyWithAlpha(t *testing.T) {
	for background, want := range map[string][]uint8{"": {9, 9}, augment.White: {9, 255}} {
		p, _ := augment.New(augment.Config{Size: 1, Channels: 1, Background: background})
		if m, _, err := p.Decode(augment.Interpolated, rasters["grey and alpha"].file, 1, 0); err != nil || !slices.Equal(m.Pix, want) {
			t.Errorf("on %q: %v, %v", background, m, err)
		}
	}
}
