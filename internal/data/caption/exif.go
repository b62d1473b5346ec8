package caption

import (
	"bytes"
	"encoding/binary"
	"unicode"
	"unicode/utf16"
)

// tiff is a file of that format, as a block of EXIF and most raw files are.
type tiff struct {
	data  []byte
	order binary.ByteOrder
}

// directory returns the values in a directory by their tags. A value runs to its end, or to that of the data.
func (t tiff) directory(data []byte) map[Field][]byte {
	values := map[Field][]byte{}
	if len(data) < 2 {
		return values
	}
	sizes := map[uint16]uint64{3: 2, 4: 4, 13: 4} // of the integers; text has single bytes
	entries, _ := cut(data[2:], 12*int(t.order.Uint16(data)))
	for ; len(entries) >= 12; entries = entries[12:] {
		value, size := entries[8:12], max(1, sizes[t.order.Uint16(entries[2:])])*uint64(t.order.Uint32(entries[4:]))
		if size > 4 {
			value = t.at(value)
		}
		values[Field(t.order.Uint16(entries))], _ = cut(value, size)
	}
	return values
}

// at returns the data from the offset that a value holds.
func (t tiff) at(value []byte) []byte {
	if len(value) < 4 {
		return nil
	}
	return from(t.data, t.order.Uint32(value))
}

// exif reads the first directory, the EXIF directory, and Canon's own. Raw formats change TIFF's magic number, so that is not checked.
func (m *Metadata) exif(data []byte) {
	const maker, percent, iptc, resources, exifDirectory, makerNote, canonOwner = 0x010f, 0x4749, 0x83bb, 0x8649, 0x8769, 0x927c, 9
	t := tiff{bytes.TrimPrefix(data, []byte(exifPrefix)), binary.LittleEndian}
	if bytes.HasPrefix(t.data, []byte("MM")) {
		t.order = binary.BigEndian
	} else if !bytes.HasPrefix(t.data, []byte("II")) {
		return
	}
	if m.blocks++; m.blocks > mostBlocks {
		return
	}
	first := t.directory(t.at(from(t.data, 4)))
	for _, values := range []map[Field][]byte{first, t.directory(t.at(first[exifDirectory]))} {
		for _, f := range []Field{Description, Artist, Owner} {
			m.set(f, values[f])
		}
		photographer, editor, _ := bytes.Cut(bytes.TrimRight(values[Copyright], "\x00 "), []byte{0})
		if len(bytes.TrimSpace(photographer)) > 0 && isText(editor) {
			photographer, editor = bytes.Join([][]byte{photographer, editor}, []byte(", ")), nil
		}
		m.set(Copyright, photographer)
		m.set(Copyright, editor)
		m.set(Comment, t.comment(values[Comment]))
		if bytes.HasPrefix(first[maker], []byte("Canon")) {
			m.set(Owner, t.directory(values[makerNote])[canonOwner])
		}
	}
	if stars := first[Rating]; len(stars) == 2 {
		m.rate(int(t.order.Uint16(stars)))
	} else if share := first[percent]; len(share) == 2 {
		m.rate(int(t.order.Uint16(share)) / 20)
	}
	m.iptc(first[iptc])
	m.photoshop(first[resources])
}

// comment decodes a UserComment, whose first eight bytes name its encoding. Some cameras keep binary data there, which gives nil.
func (t tiff) comment(value []byte) []byte {
	code, text := cut(value, 8)
	switch string(bytes.TrimRight(code, "\x00 ")) {
	case "ASCII", "":
	case "UNICODE":
		text = t.unicode(text)
	case "JIS":
		return nil
	default: // the encoding was left out
		text = value
	}
	if text, _, _ = bytes.Cut(text, []byte{0}); !isText(text) {
		return nil
	}
	return text
}

// unicode converts UTF-16 to UTF-8. Its byte order should be the file's, but programs that rewrite EXIF in another order leave it as it was.
func (t tiff) unicode(text []byte) []byte {
	units, straight, swapped := make([]uint16, len(text)/2), 0, 0
	for i := range units {
		if units[i] = t.order.Uint16(text[2*i:]); units[i]>>8 == 0 {
			straight++
		} else if units[i]&0xff == 0 {
			swapped++
		}
	}
	if len(units) > 0 && units[0] == 0xfffe || swapped > max(straight, len(units)/2) {
		for i, u := range units {
			units[i] = u<<8 | u>>8
		}
	}
	return []byte(string(utf16.Decode(units)))
}

func isText(data []byte) bool {
	return len(data) > 0 && !bytes.ContainsFunc(data, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) })
}
