package xmp_test

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/xmp"
)

func packet(descriptions string) string {
	return `<x:xmpmeta xmlns:x="adobe:ns:meta/"><r:RDF xmlns:r="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:d="http://purl.org/dc/elements/1.1/">` +
		descriptions + `</r:RDF></x:xmpmeta>`
}

var shapes = []string{
	"", packet(""), packet(`<r:Description d:format="a/>" />`), packet(`<r:Description/><r:Description><d:subject/></r:Description>`),
	"\ufeff" + packet("<r:Description><!-- <d:subject> -->\r\n<d:subject><r:Seq/></d:subject></r:Description>"),
}

func animal(keyword string) bool { return keyword == "cat" || keyword == "fox" }

func tag(t *testing.T, data []byte, keyword string, want ...string) []byte {
	t.Helper()
	data, err := xmp.Tag(data, []string{keyword}, animal)
	if got, _ := labelfile.Keywords(data); err != nil || !slices.Equal(got, want) {
		t.Fatalf("keywords %q, %v; want %q in %s", got, err, want, data)
	}
	return data
}

func TestLaterPredictions(t *testing.T) {
	for _, shape := range shapes {
		data := tag(t, []byte(shape), "<rain> & é", "<rain> & é")
		data = tag(t, data, "cat", "<rain> & é", "cat")
		data = tag(t, data, "fox", "<rain> & é", "fox")
		corrected := bytes.Replace(data, []byte("fox"), []byte("dog"), 1)
		if shape == shapes[3] { // whose dc:subject comes last
			corrected = bytes.Replace(bytes.ReplaceAll(data, []byte("fox"), []byte("dog")), []byte("dog"), []byte("fox"), 1)
		}
		if _, err := xmp.Tag(corrected, []string{"cat"}, animal); !errors.Is(err, xmp.ErrCorrected) {
			t.Errorf("%v for %s", err, corrected)
		}
	}
}

func TestOwnKeywordsStay(t *testing.T) {
	own := []byte(packet(`<r:Description><d:subject><r:Bag><r:li>cat</r:li></r:Bag></d:subject></r:Description>`))
	tag(t, tag(t, own, "cat", "cat"), "fox", "cat", "fox")
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"notes": "no rdf:RDF", shapes[2][:170]: "syntax error", packet(`<r:Description d:subject="cat"/>`): "not a list",
		packet(`<r:Description><d:subject>cat</d:subject></r:Description>`): "not a list",
	} {
		if _, err := xmp.Tag([]byte(text), []string{"fox"}, animal); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v for %s, want %q", err, text, want)
		}
	}
}

// FuzzTag checks that tagging only inserts text, and only once.
func FuzzTag(f *testing.F) {
	for _, shape := range shapes {
		f.Add([]byte(shape), "a\x00<")
	}
	never := func(string) bool { return false }
	f.Fuzz(func(t *testing.T, data []byte, keyword string) {
		once, err := xmp.Tag(data, []string{keyword}, never)
		if err != nil {
			return
		}
		if twice, err := xmp.Tag(once, []string{keyword}, never); err != nil || !bytes.Equal(once, twice) {
			t.Fatalf("%s became %s, %v", once, twice, err)
		}
		rest, found := once, false
		for _, b := range bytes.TrimSpace(data) {
			if _, rest, found = bytes.Cut(rest, []byte{b}); !found {
				t.Fatalf("%s has lost part of %s", once, data)
			}
		}
	})
}

// withIPTC is a JPEG's header with datasets of record 2, each a byte with its number and then its text.
func withIPTC(datasets ...string) []byte {
	var iptc []byte
	for _, d := range datasets {
		iptc = append(append(iptc, 0x1c, 2, d[0], byte((len(d)-1)>>8), byte(len(d)-1)), d[1:]...)
	}
	iptc = slices.Concat([]byte("8BIM\x04\x04\x00\x00\x00\x00"), []byte{byte(len(iptc) >> 8), byte(len(iptc))}, iptc)
	return slices.Concat([]byte{0xff, 0xd8, 0xff, 0xed, byte((len(iptc) + 16) >> 8), byte(len(iptc) + 16)}, []byte("Photoshop 3.0\x00"), iptc)
}

func TestStartFillsOnlyGaps(t *testing.T) {
	photo := withIPTC("\x19sea", "\x19\x01sun", "\x19sea", "\x19sky", "\x78a caption")
	for own, filled := range map[string]bool{
		"": true, packet(`<r:Description><d:description><r:Alt><r:li xml:lang="x-default"/></r:Alt></d:description></r:Description>`): true,
		packet(`<r:Description d:description="mine"/>`): false,
		`<x:xapmeta><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#" xmlns:d="http://purl.org/dc/elements/1.1/">` +
			`<rdf:Description><d:description>mine</d:description></rdf:Description></rdf:RDF></x:xapmeta>`: false,
	} {
		data, err := xmp.Start(nil, append(photo, own...))
		keywords, _ := labelfile.Keywords(data)
		if text := string(data); err != nil || len(keywords) != 3 || strings.Contains(text, "a caption") != filled || strings.Contains(text, "mine") == filled {
			t.Errorf("%s became %s, %v", own, data, err)
		}
	}
}

// FuzzStart checks that whatever a photo says, its sidecar can take keywords.
func FuzzStart(f *testing.F) {
	for _, shape := range shapes {
		f.Add(append(withIPTC("\x19\x01<", "\x19\xff", "\x50Ann", "\x50Bert", "\x78a\r\nb", "\x5aOslo"), shape...))
	}
	f.Fuzz(func(t *testing.T, photo []byte) {
		data, err := xmp.Start(nil, photo)
		if err == nil {
			_, err = xmp.Tag(data, []string{"fox"}, animal)
		}
		if err != nil && !bytes.Contains(photo, []byte("RDF")) {
			t.Errorf("%q gives %s, %v", photo, data, err)
		}
	})
}
