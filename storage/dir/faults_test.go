package dir_test

import (
	"testing"

	"pupil/internal/tools/testdisk"
	"pupil/storage"
)

func TestFaults(t *testing.T) {
	old, fresh := testdisk.State{"a/b": "old"}, testdisk.State{"a/b": "new"}
	put := func(b storage.Bucket) error { return storage.WriteAll(t.Context(), b, "a/b", []byte("new")) }
	for name, c := range map[string]struct {
		before, after testdisk.State
		change        func(storage.Bucket) error
	}{
		"put":     {nil, fresh, put},
		"replace": {old, fresh, put},
		"create":  {nil, fresh, func(b storage.Bucket) error { return storage.Create(t.Context(), b, "a/b", []byte("new")) }},
		"delete":  {old, nil, func(b storage.Bucket) error { return b.Delete(t.Context(), "a/b") }},
	} {
		t.Run(name, func(t *testing.T) {
			testdisk.Each(t, func(_ *testing.T, x *testdisk.Trial) {
				x.Replaces(c.before, c.after, func() error { return c.change(x.Bucket()) })
			})
		})
	}
}
