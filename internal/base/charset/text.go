package charset

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text is a file of labels. Only the parts that are used need to be readable, so its reader must pass these to Check.
type Text struct {
	Bytes []byte // in UTF-8, with what is unreadable as Escape writes it

	fault error // about the first unreadable line; nil: there is none
	named bool  // The file does not fit the encoding that was named, so none of it can be trusted.
}

// Read decodes a file of labels. name is the value of --label-encoding: a WHATWG name such as windows-1250, or "" for UTF-8. A byte-order mark and the
// declaration of an XML file override it, and a file in UTF-8 stays as it is.
func Read(data []byte, name string) Text {
	advice := "check --label-encoding"
	if own := declared(data); own != "" {
		name, advice = own, "correct its XML declaration"
	}
	e, err := htmlindex.Get(name)
	if err != nil && name != "" {
		return failed(data, fmt.Errorf("unknown encoding %q; use a web encoding name such as windows-1250, windows-1251, shift_jis or gbk", name), true)
	}
	if name == "" || e == unicode.UTF8 || plainlyUTF8(data, e) {
		if text := Unmark(data); utf8.Valid(text) {
			return Text{Bytes: text}
		}
		t := failed(data, nil, false)
		t.fault = t.notUTF8(bytes.IndexRune(t.Bytes, utf8.RuneError))
		return t
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(e.NewDecoder()), data) // These decoders replace what is invalid, and never fail.
	if at := bytes.IndexRune(text, utf8.RuneError); at >= 0 {
		return failed(data, fmt.Errorf("%w: line %d has bytes that are invalid in %s; %s", ErrEncoding, LineAt(text, at), name, advice), true)
	}
	return Text{Bytes: text}
}

func failed(data []byte, fault error, named bool) Text {
	return Text{[]byte(Escape(string(Unmark(data)))), fault, named}
}

func (t Text) notUTF8(at int) error {
	return fmt.Errorf("%w: line %d is not UTF-8; save the file as UTF-8, or give its encoding, such as --label-encoding windows-1252", ErrEncoding, LineAt(t.Bytes, at))
}

// LineAt returns the number of the line that has a byte of a text.
func LineAt(text []byte, at int) int { return 1 + bytes.Count(text[:min(at, len(text))], []byte("\n")) }

// Check returns an ErrEncoding if one of some names from the text is unreadable.
func (t Text) Check(used ...string) error {
	if t.fault == nil || t.named {
		return t.fault
	}
	for _, name := range used {
		if !strings.Contains(name, "\ufffd") {
			continue
		}
		if at := bytes.Index(t.Bytes, []byte(name)); at >= 0 {
			return t.notUTF8(at)
		}
		return t.fault
	}
	return nil
}

// Explain adds to another error that the text has unreadable parts, which may be its cause. nil stays nil.
func (t Text) Explain(err error) error {
	if err == nil || t.fault == nil || errors.Is(err, t.fault) || errors.Is(err, ErrEncoding) {
		return err
	}
	return fmt.Errorf("%w (%s)", err, strings.TrimPrefix(t.fault.Error(), ErrEncoding.Error()+": "))
}

// declaration is the start of an XML file. One that can be read as ASCII cannot be in UTF-16, whatever it says, and ASCII itself is a part of UTF-8.
var (
	declaration = regexp.MustCompile(`^\s*<\?xml\s[^>]*?encoding\s*=\s*["']([\w.:-]+)`)
	unicodeName = regexp.MustCompile(`(?i)utf|unicode|ucs|ascii`)
)

// declared returns the encoding that an XML file names, or "" if that says nothing beyond the default.
func declared(data []byte) string {
	m := declaration.FindSubmatch(data[:min(len(data), 256)])
	if m == nil || unicodeName.Match(m[1]) {
		return ""
	}
	if _, err := htmlindex.Get(string(m[1])); err != nil {
		return ""
	}
	return string(m[1])
}

// plainlyUTF8 reports whether a file has letters beyond ASCII, and is UTF-8 although another encoding was named. A character of GBK and its like may look
// like two bytes of UTF-8, as 猫 looks like è, so there only longer sequences count.
func plainlyUTF8(data []byte, named encoding.Encoding) bool {
	least := rune(0x800)
	if _, oneByte := named.(*charmap.Charmap); oneByte {
		least = utf8.RuneSelf
	}
	return utf8.Valid(data) && bytes.ContainsFunc(data, func(r rune) bool { return r >= least })
}
