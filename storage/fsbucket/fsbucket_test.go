package fsbucket_test

import (
	"errors"
	"io"
	"testing"
	"testing/fstest"

	"pupil/storage"
	"pupil/storage/fsbucket"
)

var bucket = fsbucket.Bucket{FS: fstest.MapFS{"a/b": {Data: []byte("0123")}, "a.txt": {}, "c": {}}}

func TestGet(t *testing.T) {
	for _, c := range []struct {
		key            string
		offset, length int64
		want           string
		err            error
	}{
		{"a/b", 0, -1, "0123", nil},
		{"a/b", 1, 2, "12", nil},
		{"a/b", 3, 9, "3", nil},
		{"a/b", 5, 1, "", storage.ErrSize},
		{"a", 0, -1, "", storage.ErrNotFound},
		{"d", 0, -1, "", storage.ErrNotFound},
		{"../c", 0, -1, "", storage.ErrKey},
	} {
		var got []byte
		r, err := bucket.Get(t.Context(), c.key, c.offset, c.length)
		if err == nil {
			got, err = io.ReadAll(r)
			r.Close()
		}
		if string(got) != c.want || !errors.Is(err, c.err) {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
}

func TestList(t *testing.T) {
	objects, err := bucket.List(t.Context(), "a")
	if err != nil || len(objects) != 2 || objects[0].Key != "a.txt" || objects[1].Key != "a/b" || objects[1].Size != 4 {
		t.Errorf("%+v, %v", objects, err)
	}
}

func TestCannotBeWritten(t *testing.T) {
	for _, err := range []error{storage.WriteAll(t.Context(), bucket, "c", nil), bucket.Delete(t.Context(), "c")} {
		if !errors.Is(err, errors.ErrUnsupported) {
			t.Error(err)
		}
	}
}
