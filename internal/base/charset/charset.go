// Package charset turns bytes into text. Text is UTF-8, or what its byte-order mark says, or in an encoding that the user names. Nothing is guessed.
package charset

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding means that a text is not valid in its encoding.
var ErrEncoding = errors.New("its text cannot be read")

// Unmark removes a byte-order mark, and converts marked UTF-16 to UTF-8. Text without a mark is unchanged.
func Unmark(text []byte) []byte {
	if bytes.HasPrefix(text, []byte("\xff\xfe")) || bytes.HasPrefix(text, []byte("\xfe\xff")) {
		text, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), text) // This decoder replaces what is invalid, and never fails.
	}
	return bytes.TrimPrefix(text, []byte("\ufeff"))
}

// UTF8 calls Unmark, and returns an ErrEncoding with the first line that is not UTF-8.
func UTF8(data []byte) ([]byte, error) {
	text := Unmark(data)
	if utf8.Valid(text) {
		return text, nil
	}
	number := 0
	for line := range bytes.Lines(text) {
		if number++; !utf8.Valid(line) {
			break
		}
	}
	return nil, fmt.Errorf("%w: line %d is not UTF-8; save the file as UTF-8", ErrEncoding, number)
}

// Decode reads a file of labels. encoding is the value of --label-encoding: a WHATWG name such as windows-1250, or "" for UTF-8. A byte-order mark overrides it.
func Decode(data []byte, encoding string) ([]byte, error) {
	e, err := htmlindex.Get(encoding)
	if encoding == "" || e == unicode.UTF8 {
		if data, err = UTF8(data); err != nil {
			return nil, fmt.Errorf("%w, or give its encoding, such as --label-encoding windows-1252", err)
		}
		return data, nil
	}
	if err != nil {
		return nil, fmt.Errorf("unknown encoding %q; use a web encoding name such as windows-1250, windows-1251, shift_jis or gbk", encoding)
	}
	text, _, err := transform.Bytes(unicode.BOMOverride(e.NewDecoder()), data)
	if before, _, invalid := bytes.Cut(text, []byte("\ufffd")); invalid {
		return nil, fmt.Errorf("%w: line %d has bytes that are invalid in %s; check --label-encoding", ErrEncoding, 1+bytes.Count(before, []byte("\n")), encoding)
	}
	return text, err
}

// Escape makes a file's name valid UTF-8. Each invalid byte becomes U+FFFD and two hexadecimal digits, so that different names stay different.
func Escape(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	var out []byte
	for name != "" {
		r, size := utf8.DecodeRuneInString(name)
		if out = utf8.AppendRune(out, r); r == utf8.RuneError && size == 1 {
			out = fmt.Appendf(out, "%02X", name[0])
		}
		name = name[size:]
	}
	return string(out)
}

// Lines prepares a text of numbers or file names to be read by lines. It calls Unmark and Escape, and puts an LF where old Macs have a lone CR.
func Lines(text []byte) []byte {
	if text = Unmark(text); !utf8.Valid(text) {
		text = []byte(Escape(string(text)))
	}
	if bytes.Count(text, []byte("\r")) > bytes.Count(text, []byte("\r\n")) {
		text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\r\n"), []byte("\n")), []byte("\r\n"), []byte("\n"))
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	return text
}
