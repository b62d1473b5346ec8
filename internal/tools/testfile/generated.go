package testfile

import (
	"regexp"
	"strings"
	"testing"
)

// Generated checks the part of a Markdown page between the lines "<!-- generated: NAME -->" and "<!-- end -->". The test fails if it differs from
// text, and names the command that regenerates it. With update, Generated writes text there instead.
func Generated(t testing.TB, page, name, text string, update bool, command string) {
	t.Helper()
	begin, end := "<!-- generated: "+name+" -->\n", "<!-- end -->\n"
	before, rest, _ := strings.Cut(string(Read(t, page)), begin)
	old, after, found := strings.Cut(rest, end)
	text = "\n" + longItem.ReplaceAllStringFunc(text, wrap) + "\n"
	switch {
	case !found:
		t.Fatalf("%s has no part between %q and %q", page, begin, end)
	case update:
		Write(t, page, []byte(before+begin+text+end+after))
	case old != text:
		t.Errorf("%s is stale in its part %q; run: %s", page, name, command)
	}
}

var longItem = regexp.MustCompile(`(?m)^- .{159,}$`)

// wrap breaks a list item into lines of at most 160 columns.
func wrap(item string) string {
	return strings.TrimRight(regexp.MustCompile(`(.{1,158})(?: |$)`).ReplaceAllString(item, "$1\n  "), "\n ")
}

// Golden is Generated for a whole file.
func Golden(t testing.TB, file, text string, update bool, command string) {
	t.Helper()
	if update {
		Write(t, file, []byte(text))
	} else if string(Read(t, file)) != text {
		t.Errorf("%s is stale; run: %s", file, command)
	}
}
