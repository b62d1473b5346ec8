package filetype_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/augment/filetype"
)

func Example() {
	fmt.Println(filetype.Picture("IMG_0001.JFIF"), filetype.Picture("IMG_0001.HEIC"))
	fmt.Println(filetype.Recognise([]byte("\xff\xd8\xff\xe0\x00\x10JFIF")))
	fmt.Println(filetype.Advice(".svg"))
	// Output:
	// true false
	// true
	// SVG drawings are not supported; export them as PNG
}

func TestNames(t *testing.T) {
	for name, want := range map[string]struct {
		image, opaque bool
		ending        string
	}{
		"a/b.JPG": {true, false, ".jpg"}, "b.jfif": {true, false, ".jfif"}, "b": {false, true, ""}, "3. Anna am Meer": {false, true, ""},
		"b.jpg_large": {false, true, ".jpg_large"}, "b.txt": {false, false, ".txt"}, "b.heic": {false, false, ".heic"},
		".b.jpg": {false, false, ".jpg"}, "._b.jpg": {false, false, ".jpg"}, "photo.jpg.1": {false, true, ".1"}, "x.tar": {false, false, ".tar"},
	} {
		if filetype.Picture(name) != want.image || filetype.Opaque(name) != want.opaque || filetype.Ending(name) != want.ending {
			t.Errorf("%q: image %v, opaque %v, ending %q; want %v", name, filetype.Picture(name), filetype.Opaque(name), filetype.Ending(name), want)
		}
	}
	for name, want := range map[string]bool{
		"@eaDir/x.jpg/SYNOPHOTO_THUMB_M.jpg": true, "a/Thumbs.db": true, "__MACOSX/._x.jpg": true, ".DS_Store": true, "a/eaDir/b": false,
	} {
		if filetype.Within(name) != want {
			t.Errorf("%q is a leftover: %v, want %v", name, !want, want)
		}
	}
}

func TestHeads(t *testing.T) {
	for head, want := range map[string]bool{
		"\x89PNG\r\n\x1a\n": true, "\xff\xd8\xff\xdb": true, "GIF89a": true, "RIFF\x10\x00\x00\x00WEBPVP8L": true, "P6 3 2 255 ": true, "P5\n# made by\n": true,
		"BM\x46\x00\x00\x00\x00\x00\x00\x00\x36\x00\x00\x00\x28\x00\x00\x00": true,
		"BMW is a car and this is a text about it":                           false, "P3": false, "P6x": false, "": false, "RIFF....WAVE": false, "P2P network": false,
	} {
		if filetype.Recognise([]byte(head)) != want {
			t.Errorf("%q is an image: %v, want %v", head, !want, want)
		}
	}
	for head, want := range map[string]string{
		"\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic": "HEIC", "\x00\x00\x00\x1cftypmif1\x00\x00\x00\x00mif1avif": "AVIF",
		"\x00\x00\x00\x18ftypisom\x00\x00\x00\x00isommp42": "videos", "PK\x03\x04": "zip",
		"version https://git-lfs.github.com/spec/v1": "git lfs pull",
	} {
		if got := filetype.Foreign([]byte(head)); !strings.Contains(got, want) {
			t.Errorf("%q: %q, want %q", head, got, want)
		}
	}
	if got := filetype.Foreign([]byte("anything")); got != "" {
		t.Errorf("anything: %q", got)
	}
}

func FuzzHeads(f *testing.F) {
	f.Add([]byte("\x00\x00\x00\x18ftypheic\x00\x00\x00\x00mif1heic"))
	f.Add([]byte("P6"))
	f.Add([]byte("BM"))
	f.Fuzz(func(t *testing.T, head []byte) {
		if filetype.Recognise(head) && filetype.Foreign(head) != "" {
			t.Errorf("%q is both read and not read", head)
		}
	})
}
