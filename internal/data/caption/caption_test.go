package caption_test

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pupil/internal/data/caption"
)

// ExifTool writes the usual forms for the tests of package sidecar. These are the ones that it does not.

func number(bytes, n int) string {
	return string(binary.BigEndian.AppendUint32(nil, uint32(n))[4-bytes:])
}

// exif is a block with one value of more than four bytes.
func exif(tag caption.Field, value string) string {
	return "MM\x00*" + number(4, 8) + number(2, 1) + number(2, int(tag)) + number(2, 2) + number(4, len(value)) + number(4, 26) + number(4, 0) + value
}

func keyword(text string) string { return "\x1c\x02\x19" + number(2, len(text)) + text }

func resource(id int, name, data string) string {
	even := func(s string) string { return s + "\x00"[:len(s)%2] }
	return "8BIM" + number(2, id) + even(number(1, len(name))+name) + number(4, len(data)) + even(data)
}

func segment(marker, data string) string { return "\xff" + marker + number(2, len(data)+2) + data }

func pngProfile(name, data string) string {
	text := fmt.Sprintf("Raw profile type %s\x00\n%[1]s\n%8d\n%x\n", name, len(data), data)
	return number(4, len(text)) + "tEXt" + text + "CRC."
}

const jpeg, png, photoshop = "\xff\xd8", "\x89PNG\r\n\x1a\n", "Photoshop 3.0\x00"

var resources = resource(0x03ed, "x", "odd") + resource(0x0404, "IPTC", keyword("voilà")+keyword("Tromsø"))

var files = map[string]struct {
	data  string
	field caption.Field
	want  string
}{
	"resources in two segments": {jpeg + "\xff" + segment("\xed", photoshop+resources[:40]) + segment("\xed", photoshop+resources[40:]), caption.Keywords, "voilà|Tromsø"},
	"two copies in a PNG":       {png + pngProfile("8bim", resources) + pngProfile("iptc", keyword("voilà")), caption.Keywords, "voilà|Tromsø"},
	"an extended length":        {png + pngProfile("iptc", "\x1c\x02\xca\x80\x04"+number(4, 2)+"ab"+keyword("fox")), caption.Keywords, "fox"},
	"EXIF as a PNG's text":      {png + pngProfile("exif", "Exif\x00\x00"+exif(caption.Artist, "Ann Example")), caption.Artist, "Ann Example"},
	"Windows-1252":              {exif(caption.Copyright, "\xa9 J\xfcrgen\x00"), caption.Copyright, "© Jürgen"},
	"two copyrights":            {exif(caption.Copyright, "Ann\x00Bert\x00"), caption.Copyright, "Ann, Bert"},
	"an editor's copyright":     {exif(caption.Copyright, " \x00Bert\x00"), caption.Copyright, "Bert"},
	"blanks":                    {exif(caption.Description, "       \x00"), caption.Description, ""},
	"UTF-16 in the other order": {exif(caption.Comment, "UNICODE\x00r\x00\xe4\x00v\x00"), caption.Comment, "räv"},
	"a binary comment":          {exif(caption.Comment, "\x01\x02\x03\x04\x05\x06\x07\x08\x09"), caption.Comment, ""},
	"ORF":                       {"MMOR" + exif(caption.Artist, "Ann Example")[4:], caption.Artist, "Ann Example"},
	"RAF":                       {"FUJIFILMCCD-RAW " + jpeg + segment("\xe1", "Exif\x00\x00"+exif(caption.Artist, "Ann Example")), caption.Artist, "Ann Example"},
	"CR3":                       {number(4, 12) + "ftypcrx " + number(4, 45) + "CMT1" + exif(caption.Artist, "Ann Example"), caption.Artist, "Ann Example"},
	"Canon's owner": {
		"MM\x00*" + number(4, 8) + number(2, 2) + "\x01\x0f\x00\x02" + number(4, 6) + number(4, 34) + "\x92\x7c\x00\x07" + number(4, 14) + number(4, 40) +
			"Canon\x00" + number(2, 1) + "\x00\x09\x00\x02" + number(4, 4) + "Ann\x00", caption.Owner, "Ann",
	},
}

func TestRareForms(t *testing.T) {
	for name, c := range files {
		if got := caption.Read([]byte(c.data)).Fields[c.field]; strings.Join(got, "|") != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
		for end := range len(c.data) {
			check(t, []byte(c.data[:end]))
		}
	}
}

func check(t *testing.T, data []byte) {
	before := string(data)
	for field, values := range caption.Read(data).Fields {
		if len(values) == 0 || !reflect.DeepEqual(values, strings.FieldsFunc(strings.ToValidUTF8(strings.Join(values, "\x00"), ""), func(r rune) bool { return r == 0 })) {
			t.Errorf("field %d of %q is blank or not UTF-8: %q", field, before, values)
		}
	}
	if string(data) != before {
		t.Errorf("%q has changed", before)
	}
}

func FuzzRead(f *testing.F) {
	for _, c := range files {
		f.Add([]byte(c.data))
	}
	f.Add([]byte("RIFF....WEBPEXIF\x25\x00\x00\x00" + exif(caption.Artist, "Ann Example")))
	f.Add([]byte(png + number(4, 24) + "iTXtXML:com.adobe.xmp\x00\x01\x00\x00\x00x\x9c"))
	f.Fuzz(check)
}
