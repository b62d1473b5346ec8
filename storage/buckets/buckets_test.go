package buckets_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testbucket"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

func TestOpenFolder(t *testing.T) {
	for _, name := range []string{"plain", "with space & 100% #1?"} {
		path := filepath.Join(t.TempDir(), name)
		address, err := location.FromPath(path)
		if err != nil {
			t.Fatal(err)
		}
		b, err := buckets.Open(t.Context(), address)
		if err != nil {
			t.Fatalf("Open(%q): %v", address, err)
		}
		testbucket.Write(t, b, "k", []byte("x"))
		again, err := buckets.Open(t.Context(), b.URL())
		if err != nil {
			t.Fatal(err)
		}
		if data, err := storage.ReadAll(t.Context(), again, "k", 10); err != nil || string(data) != "x" {
			t.Errorf("the bucket's own URL %q opens another: %q, %v", b.URL(), data, err)
		}
	}
}

func TestOpenRefuses(t *testing.T) {
	for address, want := range map[string]string{
		"":                     "file:///absolute/path",
		"data/train":           "file:///absolute/path",
		"/data/train":          "file:///absolute/path",
		"file:data/train":      "not absolute",
		"file://data/train":    "three slashes",
		"file:///data?x=1":     "%3F",
		"file:///data#x":       "%23",
		"gopher://bucket/path": "supported: file:///",
		"file:///%zz":          "invalid URL escape",
		"s3:///prefix":         "names no bucket",
		"s3://b?colour=red":    `unknown parameter "colour"`,
	} {
		_, err := buckets.Open(t.Context(), address)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Open(%q) = %v, want an error with %q", address, err, want)
		}
	}
	if _, err := buckets.Open(t.Context(), "gopher://x"); !errors.Is(err, buckets.ErrScheme) {
		t.Errorf("an unknown scheme gives %v, want ErrScheme", err)
	}
}

// TestSecretsAreNotShown writes secrets where they do not belong, and looks for them in the errors.
func TestSecretsAreNotShown(t *testing.T) {
	for _, address := range []string{
		"s3://key:hunter2@bucket/prefix", "s3://bucket?secret_key=hunter2&region=x", "s3://bucket?endpoint=http://a:hunter2@host",
		"gopher://a:hunter2@host/", "s3://key:hun%ter2@bucket", "s3://key:hunter2%zz@bucket", "s3://bucket?%zz&secret=hunter2",
	} {
		_, err := buckets.Open(t.Context(), address)
		if err == nil || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "hun%ter") {
			t.Errorf("Open(%q) = %v", address, err)
		}
	}
	for address, want := range map[string]string{
		"s3://b/p?region=x&token=t": "s3://b/p?region=x&token=(hidden)", "s3://u:p@b": "s3://(hidden)@b", "file:///a b": "file:///a b",
	} {
		if got := location.Redact(address); got != want {
			t.Errorf("Redact(%q) = %q, want %q", address, got, want)
		}
	}
}

func Example() {
	_, err := buckets.Open(context.Background(), "ftp://host/data")
	fmt.Println(err)
	// Output: open storage "ftp://host/data": unsupported kind of storage "ftp://"; supported: file:///absolute/path, s3://bucket/prefix
}
