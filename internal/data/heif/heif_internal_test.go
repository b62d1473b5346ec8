package heif

import (
	"bytes"
	"encoding/binary"
	"image"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// photo is what a phone writes first, in HEIC.
const photo = "\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic"

func TestWithoutProgram(t *testing.T) {
	t.Setenv("PATH", "")
	if Program() != "" || Named("IMG_1.HEIC") {
		t.Errorf("found %q", Program())
	}
	if got, err := Convert(t.Context(), []byte(photo)); err != nil || string(got) != photo {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestWithoutEXIF(t *testing.T) {
	plain := testfile.JPEG(t, image.NewGray(image.Rect(0, 0, 8, 8)), 75)
	exif := "\xff\xe1\x00\x0aExif\x00\x00MM"
	other := "\xff\xe2\x00\x04ab"
	if got := withoutEXIF([]byte("\xff\xd8" + other + exif + exif + string(plain[2:]))); string(got) != "\xff\xd8"+other+string(plain[2:]) {
		t.Errorf("got % x", got[:30])
	}
	for _, cut := range []string{"\xff\xd8", "\xff\xd8\xff\xe1\x00", "\xff\xd8\xff\xe1\x00\x00", "\xff\xd8\xff\xe1\xff\xffab"} {
		if got := withoutEXIF([]byte(cut)); string(got) != cut {
			t.Errorf("%q: got %q", cut, got)
		}
	}
}

func boxed(kind string, contents ...string) string {
	content := strings.Join(contents, "")
	return string(binary.BigEndian.AppendUint32(nil, uint32(8+len(content)))) + kind + content
}

// described is a file with an image of a size, and an auxiliary one.
func described(side uint32, auxiliary string) []byte {
	const full = "\x00\x00\x00\x00"
	size := string(binary.BigEndian.AppendUint32(nil, side))
	return []byte(photo + boxed("meta", full, boxed("hdlr"), boxed("iprp", boxed("ipco", boxed("ispe", full, size, size), boxed("auxC", full, auxiliary, "\x00")))))
}

func TestDescribe(t *testing.T) {
	for name, alpha := range map[string]bool{
		"urn:mpeg:hevc:2015:auxid:1": true, "urn:mpeg:mpegB:cicp:systems:auxiliary:alpha": true,
		"urn:mpeg:hevc:2015:auxid:2": false, "urn:com:apple:photo:2020:aux:hdrgainmap": false,
	} {
		if got := describe(append(described(64, name), "appended"...)); got != (properties{64, 64, alpha}) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func FuzzDescribe(f *testing.F) {
	f.Add(described(64, alphaTypes[0]))
	f.Fuzz(func(t *testing.T, data []byte) {
		if describe(data).alpha && !bytes.Contains(data, []byte("urn:mpeg")) {
			t.Error("an alpha channel without its name")
		}
	})
}

func TestPNGWithoutEXIF(t *testing.T) {
	const first, exif, last = pngMagic + "\x00\x00\x00\x01IHDRasum.", "\x00\x00\x00\x02eXIfMMsum.", "\x00\x00\x00\x00IENDsum."
	if got := pngWithoutEXIF([]byte(first + exif + last)); string(got) != first+last {
		t.Errorf("got %q", got)
	}
}
