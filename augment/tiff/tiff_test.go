package tiff_test

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/augment/tiff"
	"pupil/internal/tools/testfile"
)

// tag is an entry of a file; its values are 32 bits each, those of bytes one.
type tag struct {
	id     uint16
	values []uint32
	raw    []byte
}

// file makes a TIFF file of tags in ascending order and of the strips or tiles that tag 273 or 324 then points to.
func file(order binary.AppendByteOrder, tags []tag, blocks ...[]byte) []byte {
	b := []byte("II")
	if order.String() == "BigEndian" {
		b = []byte("MM")
	}
	b = order.AppendUint16(b, 42)
	b = order.AppendUint32(b, 8)
	after := 8 + 2 + 12*len(tags) + 4
	var more []byte // what entries point to
	put := func(data []byte) uint32 {
		at := after + len(more)
		more = append(more, data...)
		return uint32(at)
	}
	var offsets, counts []uint32
	for _, block := range blocks {
		offsets, counts = append(offsets, put(block)), append(counts, uint32(len(block)))
	}
	b = order.AppendUint16(b, uint16(len(tags)))
	for _, t := range tags {
		switch t.id {
		case 273, 324:
			t.values = offsets
		case 279, 325:
			t.values = counts
		}
		b = order.AppendUint16(b, t.id)
		if t.raw != nil {
			b = order.AppendUint32(order.AppendUint32(order.AppendUint16(b, 7), uint32(len(t.raw))), put(t.raw))
			continue
		}
		b = order.AppendUint32(order.AppendUint16(b, 4), uint32(len(t.values)))
		if len(t.values) == 1 {
			b = order.AppendUint32(b, t.values[0])
			continue
		}
		var list []byte
		for _, v := range t.values {
			list = order.AppendUint32(list, v)
		}
		b = order.AppendUint32(b, put(list))
	}
	return append(order.AppendUint32(b, 0), more...)
}

// basic are the tags of an image of 2 x 2 pixels in one strip, and changes to them.
func basic(photometric, samples, compression uint32, more ...tag) []tag {
	bits := make([]uint32, samples)
	for i := range bits {
		bits[i] = 8
	}
	tags := []tag{{256, []uint32{2}, nil}, {257, []uint32{2}, nil}, {258, bits, nil}, {259, []uint32{compression}, nil}, {262, []uint32{photometric}, nil}}
	all := map[uint16]tag{273: {id: 273}, 277: {277, []uint32{samples}, nil}, 278: {278, []uint32{2}, nil}, 279: {id: 279}}
	for _, t := range more {
		all[t.id] = t
		if t.id == 324 {
			delete(all, 273)
			delete(all, 278)
			delete(all, 279)
		}
	}
	for id := range uint16(400) {
		if t, ok := all[id]; ok {
			tags = append(tags, t)
		}
	}
	return tags
}

func packed(t testing.TB, text string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zlib.NewWriter(&b)
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// inTIFF is a JPEG of one colour as TIFF has it: its tables apart.
func inTIFF(t testing.TB, c color.Color) (tables, scan []byte) {
	t.Helper()
	m := image.NewRGBA(image.Rect(0, 0, 2, 2))
	draw.Draw(m, m.Rect, image.NewUniform(c), image.Point{}, draw.Src)
	data := testfile.JPEG(t, m, 100)
	sof, dht := bytes.Index(data, []byte{0xff, 0xc0}), bytes.Index(data, []byte{0xff, 0xc4})
	sos := bytes.Index(data, []byte{0xff, 0xda})
	tables = append(append(bytes.Clone(data[:sof]), data[dht:sos]...), 0xff, 0xd9)
	return tables, append(append([]byte{0xff, 0xd8}, data[sof:dht]...), data[sos:]...)
}

func files(t testing.TB) map[string][]byte {
	t.Helper()
	le, be := binary.LittleEndian, binary.BigEndian
	r, g, b := "\xc8\x00\xc8\x00", "\x64\x00\x64\x00", "\x32\x00\x32\x00"
	tile := func(row string) []byte { return packed(t, strings.Repeat(row+strings.Repeat("\xee", 14), 16)) }
	planar := tag{284, []uint32{2}, nil}
	tables, scan := inTIFF(t, color.RGBA{200, 100, 50, 255})
	return map[string][]byte{
		"planes in strips": file(le, basic(2, 3, 1, planar), []byte(r), []byte(g), []byte(b)),
		"planes in tiles": file(be, basic(2, 3, 8, planar, tag{322, []uint32{16}, nil}, tag{323, []uint32{16}, nil}, tag{id: 324}, tag{id: 325}),
			tile("\xc8\x00"), tile("\x64\x00"), tile("\x32\x00")),
		"PackBits":         file(le, basic(2, 3, 32773, planar), []byte("\x03"+r), []byte("\x03"+g), []byte("\x03"+b)),
		"differences":      file(le, basic(2, 3, 8, planar, tag{317, []uint32{2}, nil}), packed(t, "\xc8\x38\xc8\x38"), packed(t, "\x64\x9c\x64\x9c"), packed(t, "\x32\xce\x32\xce")),
		"CMYK":             file(le, basic(5, 4, 1), []byte("\x00\x80\xc0\x37\xff\xff\xff\xff\x00\x80\xc0\x37\xff\xff\xff\xff")),
		"JPEG":             file(le, basic(6, 3, 7, tag{347, nil, tables}), scan),
		"a channel beside": file(le, basic(2, 4, 1), []byte("\xc8\x64\x32\x07\x00\x00\x00\x07\xc8\x64\x32\x07\x00\x00\x00\x07")),
	}
}

func Example() {
	plane := func(v byte) []byte { return []byte{v, v, v, v} }
	data := file(binary.LittleEndian, basic(2, 3, 1, tag{284, []uint32{2}, nil}), plane(200), plane(100), plane(50))
	m, err := tiff.Decode(bytes.NewReader(data))
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(m.Bounds(), m.At(1, 1))
	// Output: (0,0)-(2,2) {200 100 50 255}
}

func TestKinds(t *testing.T) {
	for name, data := range files(t) {
		c, err := tiff.DecodeConfig(bytes.NewReader(data))
		if err != nil || c.Width != 2 || c.Height != 2 {
			t.Errorf("%s: %d x %d, %v", name, c.Width, c.Height, err)
		}
		m, err := tiff.Decode(bytes.NewReader(data))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		for x, want := range []color.NRGBA{{200, 100, 50, 255}, {0, 0, 0, 255}} {
			if name == "JPEG" {
				want = color.NRGBA{200, 100, 50, 255}
			}
			got := color.NRGBAModel.Convert(m.At(x, 1)).(color.NRGBA)
			for i, v := range [3][2]uint8{{got.R, want.R}, {got.G, want.G}, {got.B, want.B}} {
				if max(v[0], v[1])-min(v[0], v[1]) > 2 {
					t.Errorf("%s: channel %d of pixel %d is %d, want %d", name, i, x, v[0], v[1])
				}
			}
		}
	}
}

// fax makes strips of bits, which may have spaces between them.
func fax(lowest bool, strips ...string) [][]byte {
	var out [][]byte
	for _, text := range strips {
		text = strings.ReplaceAll(text, " ", "")
		strip := make([]byte, (len(text)+7)/8)
		for i, bit := range text {
			if at := i % 8; bit == '1' && lowest {
				strip[i/8] |= 1 << at
			} else if bit == '1' {
				strip[i/8] |= 0x80 >> at
			}
		}
		out = append(out, strip)
	}
	return out
}

// TestFax: lines of two white and two black pixels, and of four white ones, in the ways that programs end them.
func TestFax(t *testing.T) {
	const end, half, white = "000000000001", "0111 11", "1011"
	tags := func(order, options uint32) []tag {
		return []tag{
			{256, []uint32{4}, nil},
			{257, []uint32{2}, nil},
			{258, []uint32{1}, nil},
			{259, []uint32{3}, nil},
			{262, []uint32{0}, nil},
			{266, []uint32{order}, nil},
			{id: 273},
			{277, []uint32{1}, nil},
			{278, []uint32{1}, nil},
			{id: 279},
			{292, []uint32{options}, nil},
		}
	}
	for name, data := range map[string][]byte{
		"plain":             file(binary.LittleEndian, tags(1, 0), fax(false, end+half, end+white)...),
		"filled":            file(binary.LittleEndian, tags(1, 4), fax(false, "0000"+end+half, "0000"+end+white)...),
		"lowest bits first": file(binary.BigEndian, tags(2, 4), fax(true, "0000"+end+half+"0000"+end, "0000"+end+white)...),
	} {
		m, err := tiff.Decode(bytes.NewReader(data))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		var got []uint8
		for i := range 8 {
			got = append(got, color.GrayModel.Convert(m.At(i%4, i/4)).(color.Gray).Y)
		}
		if want := []uint8{255, 255, 0, 0, 255, 255, 255, 255}; !bytes.Equal(got, want) || tiff.Negative(data) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
	data := file(binary.LittleEndian, tags(1, 5), fax(false, "0000"+end+"1"+half, "0000"+end+"0"+white)...)
	if _, err := tiff.Decode(bytes.NewReader(data)); err == nil || !strings.Contains(err.Error(), "save it as Group 4") {
		t.Errorf("in two dimensions: %v", err)
	}
	positive := tags(1, 0)
	positive[4].values = []uint32{1}
	data = file(binary.LittleEndian, positive, fax(false, end+half, end+white)...)
	m, err := augment.Decode(data, 1)
	if want := []uint8{0, 0, 255, 255, 0, 0, 0, 0}; err != nil || !bytes.Equal(m.Pix, want) {
		t.Errorf("with zeros for black: %v, %v, want %v", m, err, want)
	}
}

func TestRefusals(t *testing.T) {
	le := binary.LittleEndian
	for name, tt := range map[string]struct {
		data []byte
		want string
	}{
		"cut":        {file(le, basic(2, 3, 1, tag{284, []uint32{2}, nil}), []byte("\x01\x01"), []byte("\x01"), []byte("\x01")), "EOF"},
		"two planes": {file(le, basic(2, 3, 1, tag{284, []uint32{2}, nil}), []byte("\x01\x01\x01\x01"), []byte("\x01\x01\x01\x01")), "needs 3"},
		"Lab":        {file(le, basic(8, 3, 1, tag{284, []uint32{2}, nil}), []byte("\x01")), "photometric interpretation 8"},
		"a huge tile": {file(le, basic(5, 4, 8, tag{322, []uint32{1 << 19}, nil}, tag{323, []uint32{1 << 19}, nil}, tag{id: 324}, tag{id: 325}),
			[]byte("\x01")), "unsupported"},
	} {
		if _, err := tiff.Decode(bytes.NewReader(tt.data)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %q", name, err, tt.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, data := range files(f) {
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		c, err := tiff.DecodeConfig(bytes.NewReader(data))
		if err != nil || c.Width > 1<<9 || c.Height > 1<<9 {
			return // the caller checks the size
		}
		if m, err := tiff.Decode(bytes.NewReader(data)); err == nil && (m.Bounds().Dx() != c.Width || m.Bounds().Dy() != c.Height) {
			t.Errorf("%v, and the header says %d x %d", m.Bounds(), c.Width, c.Height)
		}
	})
}
