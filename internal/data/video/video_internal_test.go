package video

import (
	"bufio"
	"bytes"
	"path/filepath"
	"strings"
	"testing"
)

func in(t *testing.T, name string) string { return filepath.Join(t.TempDir(), name) }

func TestRedact(t *testing.T) {
	for _, address := range []string{
		"rtsp://anna:secret@camera/1", "rtsp://anna:12/secret#@x@camera/1", "http://camera/video?key=secret", "rtsp://camera/user=anna&password=secret&channel=1",
	} {
		if got := Redact(address); strings.Contains(got, "secret") || !strings.Contains(got, "camera/") {
			t.Errorf("%s is shown as %s", address, got)
		}
	}
}

func FuzzReadFrame(f *testing.F) {
	for _, seed := range []string{"P6\n1 1\n255\n\n \n", "P6\n-1 0\n255\n", "P6\n99999999999 99999999999\n255\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if frame, err := readFrame(bufio.NewReader(bytes.NewReader(data))); err == nil && !bytes.Contains(data, frame.pixels()) {
			t.Errorf("%q has the pixels %q", data, frame.pixels())
		}
	})
}
