// Package charset turns bytes into text. Text is UTF-8, or in the encoding that the file or the user names. Nothing is guessed.
package charset

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"unicode/utf8"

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

// Decode reads a file of labels, all of which must be readable. See Read.
func Decode(data []byte, encoding string) ([]byte, error) {
	t := Read(data, encoding)
	if t.fault != nil {
		return nil, t.fault
	}
	return t.Bytes, nil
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

var escaped = regexp.MustCompile("\ufffd[89A-F][0-9A-F]")

// Unescape returns the bytes that Escape has replaced.
func Unescape(text string) string {
	return escaped.ReplaceAllStringFunc(text, func(mark string) string {
		b, _ := hex.DecodeString(mark[len(mark)-2:]) // The expression has only digits there.
		return string(b)
	})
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
