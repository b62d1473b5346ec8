package caption

import (
	"bytes"
	"encoding/binary"
)

const datasetMarker = 0x1c

// photoshop reads the IPTC among Photoshop's image resources, or bare IPTC. A resource has a signature, a number, a name and data, the last two each with
// their length and padded to an even one.
func (m *Metadata) photoshop(data []byte) {
	const iptcResource = 0x0404
	data = bytes.TrimPrefix(data, []byte(photoshopPrefix))
	if len(data) > 0 && data[0] == datasetMarker {
		m.iptc(data)
		return
	}
	for len(data) >= 12 {
		sized := from(data, 6+(int(data[6])+2)&^1)
		if len(sized) < 4 {
			return
		}
		resource, rest := cut(sized[4:], binary.BigEndian.Uint32(sized))
		if string(data[:4]) == "8BIM" && binary.BigEndian.Uint16(data[4:]) == iptcResource {
			m.iptc(resource)
		}
		data = from(rest, len(resource)%2)
	}
}

// iptc reads datasets: a marker, a record, a number, a length and the value. A length from 0x8000 on says how many bytes the real one has.
func (m *Metadata) iptc(data []byte) {
	const application, extended = 2, 0x8000
	if m.hasIPTC { // TIFF and PNG often have a second copy
		return
	}
	m.hasIPTC = len(data) > 0 && data[0] == datasetMarker
	for len(data) >= 5 && data[0] == datasetMarker {
		record, field, length := data[1], Field(data[2]), uint32(binary.BigEndian.Uint16(data[3:]))
		var value []byte
		if data = data[5:]; length >= extended {
			value, data = cut(data, length-extended)
			length = binary.BigEndian.Uint32(append(make([]byte, 4), value...)[len(value):])
		}
		if value, data = cut(data, length); record == application {
			m.add(field, value)
		}
	}
}
