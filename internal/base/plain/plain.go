// Package plain sanitises untrusted text, such as file names and error messages, so that it cannot control a terminal or pass for our own output.
package plain

import (
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Text replaces all control characters, so the result is one line. It keeps wide spaces and the joiners that Persian names and emoji need.
func Text(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) && !unicode.Is(unicode.Join_Control, r) {
			return unicode.ReplacementChar
		}
		return r
	}, s)
}

// Line is Text for a message that may have several lines: they are joined.
func Line(s string) string {
	return Text(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\r' }), "; "))
}

// Writer replaces control characters other than newlines and tabs.
type Writer struct{ To io.Writer }

func (w Writer) Write(p []byte) (int, error) {
	if _, err := w.To.Write(clean(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

func clean(p []byte) []byte {
	var out []byte // nil while nothing was replaced
	for i := 0; i < len(p); {
		n, bad := 1, p[i] < ' ' && p[i] != '\n' && p[i] != '\t' || p[i] == 0x7f
		if p[i] == 0xc2 && i+1 < len(p) && p[i+1] >= 0x80 && p[i+1] < 0xa0 { // U+0080 to U+009F
			n, bad = 2, true
		}
		if bad && out == nil {
			out = append(make([]byte, 0, len(p)+2*utf8.UTFMax), p[:i]...)
		}
		switch {
		case bad:
			out = utf8.AppendRune(out, unicode.ReplacementChar)
		case out != nil:
			out = append(out, p[i])
		}
		i += n
	}
	if out == nil {
		return p
	}
	return out
}

// Short cuts the middle out of overlong lines. A message may quote a name of any length, but its start says where the fault is and its end what to do.
func Short(message string) string {
	const kept = 400 // bytes at each end
	lines := strings.Split(message, "\n")
	for i, line := range lines {
		if len(line) > 5*kept/2 {
			lines[i] = strings.ToValidUTF8(line[:kept]+" [...] "+line[len(line)-kept:], "")
		}
	}
	return strings.Join(lines, "\n")
}
