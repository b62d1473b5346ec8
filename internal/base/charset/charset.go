// Package charset reads text files as programs save them: with a byte-order mark, in UTF-16, or in Windows' western code page.
package charset

import (
	"bytes"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf16 "golang.org/x/text/encoding/unicode"
)

// marked reports whether a text begins with a byte-order mark.
func marked(text []byte) bool {
	return bytes.HasPrefix(text, []byte("\xef\xbb\xbf")) || bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff"))
}

// Unmark removes a byte-order mark, and converts marked UTF-16 to UTF-8. Text without a mark is unchanged.
func Unmark(text []byte) []byte {
	if rest, ok := bytes.CutPrefix(text, []byte("\xef\xbb\xbf")); ok {
		return rest
	}
	if bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff")) {
		if decoded, err := utf16.UTF16(utf16.LittleEndian, utf16.ExpectBOM).NewDecoder().Bytes(text); err == nil {
			return decoded
		}
	}
	return text
}

// UTF8 calls Unmark, and then decodes invalid UTF-8 as Windows-1252. If the text is mostly valid, only the invalid bytes are decoded that way.
func UTF8(text []byte) []byte {
	text = Unmark(text)
	if utf8.Valid(text) {
		return text
	}
	letters, strays := count(text)
	out := make([]byte, 0, len(text)+len(text)/8)
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if size > 1 && letters < strays || r == utf8.RuneError && size == 1 {
			r, size = latin(text[0]), 1
		}
		out, text = utf8.AppendRune(out, r), text[size:]
	}
	return out
}

// Lines is UTF8 for a text that is read by lines. Where old Macs have ended them with a lone CR, it puts an LF.
func Lines(text []byte) []byte {
	if text = UTF8(text); bytes.Count(text, []byte("\r")) > bytes.Count(text, []byte("\r\n")) {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\r\n"), []byte("\n")), []byte("\r\n"), []byte("\n"))
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text
}

// count returns the numbers of multi-byte characters and of invalid bytes in UTF-8 text.
func count(text []byte) (letters, strays int) {
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if size > 1 {
			letters++
		} else if r == utf8.RuneError {
			strays++
		}
		text = text[size:]
	}
	return letters, strays
}

// latin is a character of Windows-1252, or U+FFFD for the five bytes that it leaves open.
func latin(b byte) rune {
	if r := charmap.Windows1252.DecodeByte(b); !unicode.IsControl(r) {
		return r
	}
	return utf8.RuneError
}
