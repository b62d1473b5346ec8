package plain_test

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"pupil/internal/base/plain"
)

func TestWriter(t *testing.T) {
	for in, want := range map[string]string{
		"a\tb\nGröße 猫\n":            "a\tb\nGröße 猫\n",
		"\x1b[31mred\x1b[0m\a\r\x7f": "\ufffd[31mred\ufffd[0m\ufffd\ufffd\ufffd",
		"\u009b31m":                  "\ufffd31m",
		"\xff\xc2":                   "\xff\xc2",
	} {
		var out bytes.Buffer
		if n, err := (plain.Writer{To: &out}).Write([]byte(in)); n != len(in) || err != nil || out.String() != want {
			t.Errorf("%q came out as %q (%d bytes, error %v), want %q", in, out.String(), n, err, want)
		}
	}
}

func TestLine(t *testing.T) {
	if got := plain.Line("one\ntwo\t\x1b[2J\r\n"); got != "one; two\ufffd\ufffd[2J" {
		t.Errorf("got %q", got)
	}
}

func TestTextKeepsNames(t *testing.T) {
	const names = "白\u3000猫 5\u00a0kg گربه\u200cها"
	if got := plain.Text(names + "\u202e\u2028"); got != names+"\ufffd\ufffd" {
		t.Errorf("got %q", got)
	}
}

func TestShort(t *testing.T) {
	got := plain.Short("where: " + strings.Repeat("é", 90_000) + "; what to do\nshort")
	if len(got) > 820 || !utf8.ValidString(got) || !strings.HasPrefix(got, "where: é") || !strings.HasSuffix(got, "é; what to do\nshort") {
		t.Errorf("got %d bytes: %.900s", len(got), got)
	}
}
