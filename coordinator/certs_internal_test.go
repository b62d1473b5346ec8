package main

import (
	"testing"

	"pupil/internal/certificate"
	"pupil/internal/tools/testdisk"
)

// TestFaultsInWritingAPair: a certificate is never next to the key of another.
func TestFaultsInWritingAPair(t *testing.T) {
	for _, before := range []testdisk.State{nil, {"a.key": "old key", "a.pem": "old"}} {
		testdisk.Each(t, func(_ *testing.T, x *testdisk.Trial) {
			f := certsFlags{folder: x.Folder, replace: before != nil}
			x.Replaces(before, testdisk.State{"a.key": "new key", "a.pem": "new"}, func() error {
				return f.write("a", certificate.Pair{Key: []byte("new key"), Certificate: []byte("new")})
			})
		})
	}
}
