// Package testvideo makes clips for tests with ffmpeg, which it installs if need be.
package testvideo

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

var install = sync.OnceValues(func() ([]byte, error) {
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return nil, err
	}
	return exec.Command(filepath.Join(filepath.Dir(string(module)), ".ci", "ffmpeg")).CombinedOutput()
})

// Install puts ffmpeg on the path, unless it is there.
func Install(t testing.TB) {
	t.Helper()
	if said, err := install(); err != nil {
		t.Fatalf("install ffmpeg: %v\n%s", err, said)
	}
}

// Convert runs ffmpeg with some arguments to write a file, and returns its path.
func Convert(t testing.TB, file string, args ...string) string {
	t.Helper()
	Install(t)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if said, err := exec.CommandContext(t.Context(), "ffmpeg", append(args, "-v", "error", "file:"+file)...).CombinedOutput(); err != nil {
		t.Fatalf("ffmpeg %s: %v\n%s", strings.Join(args, " "), err, said)
	}
	return file
}

// Write encodes the output of a filter graph, such as "color=red:d=2".
func Write(t testing.TB, file, graph string, options ...string) string {
	t.Helper()
	return Convert(t, file, append([]string{"-f", "lavfi", "-i", graph}, options...)...)
}

// Noise is a filter graph with two frames a second, which are unlike each other and those of other seeds.
func Noise(seed, frames int) string {
	return fmt.Sprintf("nullsrc=s=32x32:r=2:d=%g,geq='mod(abs(sin(X+32*Y+1024*N+0.37*%d))*1e6,255)':128:128", float64(frames)/2, seed)
}
