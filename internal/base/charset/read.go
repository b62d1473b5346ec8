package charset

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
)

// ErrEncoding means that a text's encoding cannot be detected, or that the text is invalid in the given one.
var ErrEncoding = errors.New("its text cannot be read")

// errNothing is the ErrEncoding for a text that fits no encoding.
var errNothing = fmt.Errorf("%w: it is not UTF-8", ErrEncoding)

// Text is decoded text, with its original encoding.
type Text struct {
	Content  []byte
	Encoding string // WHATWG's name of the encoding; "" for UTF-8 and UTF-16
	Reading  string // an excerpt that sets this encoding apart
	Others   string // the excerpt in other plausible encodings; "": there are none
}

// String describes the detected encoding and its alternatives.
func (t Text) String() string {
	s := fmt.Sprintf("%s (%q)", t.Encoding, t.Reading)
	if t.Others != "" {
		s += ", and could be " + t.Others
	}
	return s
}

// sampled is how much text is looked at to find its encoding, in bytes.
const sampled = 1 << 18

// Read decodes a text that a spreadsheet has saved, in any country. encoding is a WHATWG name such as windows-1250, or "" to detect it. UTF-8 and UTF-16
// are always detected, and another encoding if no other gives plausible words. Windows-1252 wins a tie, and Text then lists the alternatives. Otherwise
// Read returns an ErrEncoding that lists the candidates.
func Read(data []byte, encoding string) (Text, error) {
	plain := Unmark(data)
	if encoding != "" && !marked(data) {
		content, err := decode(data, encoding)
		return Text{Content: content, Encoding: encoding}, err
	}
	if text, ok := unmarkedUTF16(plain); ok {
		return Text{Content: text}, nil
	}
	if utf8.Valid(plain) {
		return Text{Content: plain}, nil
	}
	letters, strays := count(plain)
	const most = 4 // letters per stray byte, in a text of mixed encodings
	if letters >= most*strays {
		return mixed(plain), nil
	}
	t, err := guess(sample(plain), windows)
	if errors.Is(err, errNothing) && letters >= strays {
		return mixed(plain), nil
	}
	if err == nil {
		t.Content, err = decode(plain, t.Encoding)
	}
	return t, err
}

// guess detects a sample's encoding, as Read describes. The first candidate wins a tie.
func guess(data []byte, among []candidate) (Text, error) {
	found := readings(data, among)
	if len(found) == 0 || len(found) > 1 && found[0].encoding != among[0].encoding {
		var could []string
		for _, r := range found {
			part, _ := differing(r, found)
			could = append(could, fmt.Sprintf("%s (%q)", r.encoding, part))
		}
		if len(could) == 0 {
			return Text{}, errNothing
		}
		return Text{}, fmt.Errorf("%w: it is not UTF-8, and could be %s", ErrEncoding, strings.Join(could, ", "))
	}
	t := Text{Encoding: found[0].encoding}
	var at int
	t.Reading, at = differing(found[0], found)
	var others []string
	for _, r := range found[1:] {
		others = append(others, fmt.Sprintf("%q in %s", r.cells[at], r.encoding))
	}
	t.Others = strings.Join(others, ", ")
	return t, nil
}

// mixed is a text in UTF-8 with parts in Windows-1252.
func mixed(data []byte) Text {
	t := Text{Content: UTF8(data), Encoding: western}
	for line := range bytes.Lines(data) {
		for cell := range bytes.FieldsFuncSeq(line, between) {
			if !utf8.Valid(cell) {
				t.Reading = string(UTF8(cell))
				return t
			}
		}
	}
	return t
}

// between reports whether a character separates a table's cells.
func between(r rune) bool { return strings.ContainsRune(",;\t\r\n\"", r) }

// Check returns an error for an unknown encoding.
func Check(encoding string) error {
	if _, err := find(encoding); err != nil {
		return fmt.Errorf("unknown encoding %q; use a web encoding name such as windows-1250, windows-1251, shift_jis or gbk", encoding)
	}
	return nil
}

// find looks up an encoding by its WHATWG or DOS name.
func find(name string) (encoding.Encoding, error) {
	if e, ok := pages[strings.ToLower(name)]; ok {
		return e, nil
	}
	return htmlindex.Get(name)
}

// decode reads a text in an encoding that is named.
func decode(data []byte, name string) ([]byte, error) {
	if err := Check(name); err != nil {
		return nil, err
	}
	e, err := find(name)
	if err != nil {
		return nil, err
	}
	out, err := e.NewDecoder().Bytes(data)
	if err != nil {
		return nil, fmt.Errorf("%w: it is not in %s: %w", ErrEncoding, name, err)
	}
	if i := bytes.IndexFunc(out, undefined); i >= 0 {
		return nil, fmt.Errorf("%w: line %d has bytes that are invalid in %s", ErrEncoding, 1+bytes.Count(out[:i], []byte("\n")), name)
	}
	return Unmark(out), nil
}

// undefined are the characters that bytes without a meaning become.
func undefined(r rune) bool { return r == utf8.RuneError || r >= 0x80 && r < 0xa0 }

// unmarkedUTF16 decodes UTF-16 without a byte-order mark: text of which nearly every second byte is 0.
func unmarkedUTF16(data []byte) ([]byte, bool) {
	head := data[:min(len(data), 1024)&^1]
	var zeros [2]int
	for i, b := range head {
		if b == 0 {
			zeros[i%2]++
		}
	}
	for i, mark := range []string{"\xfe\xff", "\xff\xfe"} {
		if len(data)%2 == 0 && zeros[1-i] == 0 && zeros[i] > len(head)/4 {
			return Unmark(slices.Concat([]byte(mark), data)), true
		}
	}
	return nil, false
}

// sample returns the lines that have non-ASCII bytes. Splitting at newlines is safe in every candidate encoding.
func sample(data []byte) []byte {
	var out []byte
	for line := range bytes.Lines(data) {
		if len(out) < sampled && bytes.ContainsFunc(line, func(r rune) bool { return r >= 0x80 }) {
			out = append(out, line[:min(len(line), sampled)]...)
		}
	}
	return out
}

// reading is a sample in one encoding.
type reading struct {
	encoding string
	cells    []string
}

// readings decodes the sample in each plausible encoding, in order, and drops identical results.
func readings(data []byte, among []candidate) []reading {
	var found []reading
	known := map[string]bool{}
	for _, c := range among {
		e, err := find(c.encoding)
		if err != nil {
			continue
		}
		text, err := e.NewDecoder().String(string(data))
		if err != nil || known[text] || !c.sensible(data, text) {
			continue
		}
		known[text] = true
		found = append(found, reading{c.encoding, strings.FieldsFunc(text, between)})
	}
	if slices.ContainsFunc(found, func(r reading) bool { return r.encoding == korean }) && syllables(data) >= enoughKorean {
		found = slices.DeleteFunc(found, func(r reading) bool { return r.encoding == "gbk" || r.encoding == "big5" })
	}
	return found
}

// differing returns the first cell on which the readings disagree, and its position. With a single reading, it returns the first non-ASCII cell.
func differing(r reading, all []reading) (string, int) {
	plain := func(cell string) bool { return !strings.ContainsFunc(cell, func(r rune) bool { return r >= 0x80 }) }
	first := max(0, slices.IndexFunc(r.cells, func(cell string) bool { return !plain(cell) }))
	for i, cell := range r.cells {
		for _, o := range all {
			if len(o.cells) == len(r.cells) && o.cells[i] != cell {
				return cell, i
			}
		}
	}
	if len(r.cells) == 0 {
		return "", 0
	}
	return cmp.Or(r.cells[first], ""), first
}
