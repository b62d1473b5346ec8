package augment_test

import (
	"bytes"
	"encoding/binary"
	"testing"
	"time"

	"pupil/augment"
)

// dated is the start of a JPEG whose EXIF has a DateTimeOriginal.
func dated(order binary.AppendByteOrder, mark, date string) []byte {
	exif := order.AppendUint32(order.AppendUint16([]byte(mark), 42), 8)
	for _, e := range [][4]uint32{{0x8769, 4, 1, 26}, {0x9003, 2, 20, 44}} { // a directory of one entry has 18 bytes
		exif = order.AppendUint16(order.AppendUint16(order.AppendUint16(exif, 1), uint16(e[0])), uint16(e[1]))
		exif = order.AppendUint32(order.AppendUint32(order.AppendUint32(exif, e[2]), e[3]), 0)
	}
	segment := "Exif\x00\x00" + string(exif) + date + "\x00"
	return append([]byte{0xff, 0xd8, 0xff, 0xe1, 0, byte(len(segment) + 2)}, segment...)
}

func TestTaken(t *testing.T) {
	want := time.Date(2024, 2, 29, 13, 5, 59, 0, time.UTC)
	for mark, order := range map[string]binary.AppendByteOrder{"II": binary.LittleEndian, "MM": binary.BigEndian} {
		if got := augment.Taken(dated(order, mark, "2024:02:29 13:05:59")); !got.Equal(want) {
			t.Errorf("%s: %v", mark, got)
		}
	}
	for _, date := range []string{"    :  :     :  :  ", "0000:00:00 00:00:00", "2024"} {
		if got := augment.Taken(dated(binary.BigEndian, "MM", date)); !got.IsZero() {
			t.Errorf("%q gives %v", date, got)
		}
	}
}

// FuzzTaken: a damaged file has no time, or one that it spells out.
func FuzzTaken(f *testing.F) {
	whole := dated(binary.LittleEndian, "II", "2024:02:29 13:05:59")
	for at := 0; at < len(whole); at += 2 {
		f.Add(whole[:at])
		f.Add(append(append(whole[:at:at], 0xff), whole[at+1:]...))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if got := augment.Taken(data); !got.IsZero() && !bytes.Contains(data, []byte(got.Format("2006:01:02"))) {
			t.Errorf("%v is not in %q", got, data)
		}
	})
}
