package charset_test

import (
	"bytes"
	"testing"

	"pupil/internal/base/charset"
)

func TestYAML(t *testing.T) {
	for name, tt := range map[string]struct{ in, want string }{
		"clean":                  {"a: é\u00a0b\r\nc:\r\n  - \"d:\u00a0e\"\r\n", ""},
		"a fence":                {"```yaml\na: 1\n```\n", "\na: 1\n\n"},
		"no-break spaces":        {"a:\u00a01\u00a0\nb:\n\u00a0\u00a0-\u00a0c:\u202f[1,\u00a02]\u00a0# d", "a: 1 \nb:\n  - c: [1, 2] # d"},
		"curly quotes":           {"a: “b c” # d", `a: "b c" # d`},
		"tabs":                   {"a:\n\tb:\n\t\tc: 1\n\td: 2", "a:\n  b:\n    c: 1\n  d: 2"},
		"a tab among spaces":     {"a:\n\tb: 1\n    c: 2\n\td: 3", "a:\n    b: 1\n    c: 2\n    d: 3"},
		"a tab at either depth":  {"a:\n  b:\n    c: 1\n\td: 2", ""},
		"a comment in Latin-1":   {"a: 1 # gr\xf6\xdfer", "a: 1 "},
		"a value in Latin-1":     {"a: gr\xf6\xdfer # b", ""},
		"an escape in the value": {`a: “b\n”`, ""},
	} {
		if tt.want == "" {
			tt.want = tt.in
		}
		if got := string(charset.YAML([]byte(tt.in))); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func FuzzYAML(f *testing.F) {
	f.Add([]byte("```\na:\u00a0“b”\n\tc: 1 # \xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, want := bytes.Count(charset.YAML(data), []byte("\n")), bytes.Count(charset.Unmark(data), []byte("\n")); got != want {
			t.Errorf("%d lines, want %d", got, want)
		}
	})
}
