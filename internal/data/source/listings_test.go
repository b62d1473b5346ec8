package source_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"testing"

	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
)

const someListings = "pupil listings 1\nfolder \"s3://a/b\"\nfile \"cat/a \\xff\\n.jpg\" 12 -3\nrefused \"s3://a/b//c.jpg\" \"it is odd\"\nfolder \"s3://empty/\"\n"

// rewritten reads the text of some listings, and writes it again.
func rewritten(t *testing.T, text string) (string, error) {
	l, err := source.ReadListings(bytes.NewReader(testfile.Gzip(t, []byte(text))))
	if err != nil {
		return "", err
	}
	var stored bytes.Buffer
	if err := l.Write(&stored); err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(&stored)
	if err != nil {
		t.Fatal(err)
	}
	again, err := io.ReadAll(r)
	return string(again), err
}

func TestStoredListings(t *testing.T) {
	if got, err := rewritten(t, someListings); got != someListings {
		t.Errorf("%q, %v", got, err)
	}
	for _, text := range []string{"", "pupil listings 2\n", "pupil listings 1\nfile \"a\" 1 2\n", someListings + "file \"a\" 1\n", someListings + "link \"a\"\n"} {
		if _, err := rewritten(t, text); err == nil {
			t.Errorf("%q is read", text)
		}
	}
	whole := testfile.Gzip(t, []byte(someListings))
	if _, err := source.ReadListings(bytes.NewReader(whole[:len(whole)-1])); err == nil {
		t.Error("a file that is cut off is read")
	}
}

func FuzzListings(f *testing.F) {
	f.Add(someListings)
	f.Fuzz(func(t *testing.T, text string) {
		if once, err := rewritten(t, text); err == nil {
			if twice, err := rewritten(t, once); err == nil && twice != once {
				t.Errorf("%q has become %q", once, twice)
			}
		}
	})
}
