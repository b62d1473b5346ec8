package charset_test

import (
	"fmt"
	"testing"
	"unicode/utf8"

	"pupil/internal/base/charset"
)

func Example() {
	fmt.Printf("%s %s", charset.Unmark([]byte("\xef\xbb\xbfcat")), charset.UTF8([]byte("caf\xe9")))
	// Output: cat café
}

func TestTexts(t *testing.T) {
	for text, want := range map[string][2]string{
		"": {"", ""}, "café": {"café", "café"}, "\xef\xbb\xbfcafé": {"café", "café"}, "\xff\xfec\x00a\x00f\x00\xe9\x00": {"café", "café"},
		"\xfe\xff\x00c\x00a\x00f\x00\xe9": {"café", "café"}, "caf\xe9": {"caf\xe9", "café"}, "5\x80 \x81": {"5\x80 \x81", "5€ \uFFFD"},
		"Daë Sülü \xe9": {"Daë Sülü \xe9", "Daë Sülü é"}, "\xc3\xa9\xe9\xe8\xe0": {"\xc3\xa9\xe9\xe8\xe0", "Ã©éèà"},
	} {
		if got := [2]string{string(charset.Unmark([]byte(text))), string(charset.UTF8([]byte(text)))}; got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func FuzzUTF8(f *testing.F) {
	f.Add([]byte("\xff\xfec\x00a"))
	f.Add([]byte("caf\xe9"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if !utf8.Valid(charset.UTF8(text)) {
			t.Errorf("%q is not made UTF-8", text)
		}
	})
}
