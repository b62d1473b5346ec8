package location_test

import (
	"strings"
	"testing"

	"pupil/storage/location"
)

func TestSplit(t *testing.T) {
	for address, want := range map[string][2]string{
		"s3://b/p/x.png":                         {"s3://b/p", "x.png"},
		"s3://b/x":                               {"s3://b", "x"},
		"s3://b/p/x%20y?endpoint=http://h:1&ca=": {"s3://b/p?endpoint=http://h:1&ca=", "x y"},
		"s3://b":                                 {"s3://b", ""},
		"s3://b/p/":                              {"s3://b/p", ""},
		"file:///x":                              {"file:///", "x"},
		"file:///a%20b/[x]":                      {"file:///a%20b/", "[x]"},
	} {
		if b, key, err := location.Split(address); err != nil || b != want[0] || key != want[1] {
			t.Errorf("Split(%q) = %q, %q, %v, want %q", address, b, key, err, want)
		}
	}
	if _, _, err := location.Split("s3://key:hunter2%zz@bucket/x"); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v", err)
	}
}

func TestFromPathKeepsURLs(t *testing.T) {
	for _, address := range []string{"file:///data", "other://bucket/path"} {
		if got, err := location.FromPath(address); err != nil || got != address {
			t.Errorf("FromPath(%q) = %q, %v", address, got, err)
		}
	}
	got, err := location.FromPath("relative")
	if err != nil || !strings.HasPrefix(got, "file:///") || !strings.HasSuffix(got, "/relative") {
		t.Errorf("FromPath(relative) = %q, %v", got, err)
	}
	if _, err := location.FromPath(""); err == nil {
		t.Error("an empty path gave no error")
	}
}

func TestJoin(t *testing.T) {
	for address, want := range map[string]string{
		"file:///a/b":                       "file:///a/b/run",
		"file:////nas/share":                "file:////nas/share/run",
		"file:///a/b/":                      "file:///a/b/run",
		"file:///a%20b":                     "file:///a%20b/run",
		"s3://bucket":                       "s3://bucket/run",
		"s3://bucket/p?endpoint=http://h:1": "s3://bucket/p/run?endpoint=http://h:1",
	} {
		if got, err := location.Join(address, "run"); got != want || err != nil {
			t.Errorf("%s: %q, %v; want %q", address, got, err, want)
		}
	}
	if _, err := location.Join("s3://bucket/\x7f", "run"); err == nil {
		t.Error("a URL that cannot be read")
	}
}
