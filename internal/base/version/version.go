// Package version says which build this is.
package version

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
)

// version is set by the linker (see the Makefile).
var version string

// String is the build's version: what the Makefile found in git, or what the module system knows of it.
func String() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Version != "" {
		return info.Main.Version
	}
	return "unknown"
}

// numerics must be raised by any change that alters a job's bits on the same kernels, or makes workers' sums or states incompatible. Tests set it with the
// linker.
var numerics = "2"

// Numerics is the same for builds that can share a run and give the same result.
func Numerics() int {
	n, err := strconv.Atoi(numerics)
	if err != nil {
		return 0
	}
	return n
}

// Release is the number of the newest release. deploy/make-release raises it.
const Release = "0.10.0"

// Line is what --version prints after the command's name.
func Line() string {
	line := fmt.Sprintf("%s (numerics %d, %s, %s/%s)", String(), Numerics(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
	if strings.TrimPrefix(String(), "v") != Release {
		line += ", after release " + Release
	}
	return line
}

// Executable returns the SHA-256 of the running program, in hex. It distinguishes builds that have the same version.
var Executable = sync.OnceValues(func() (string, error) {
	f, err := openExecutable()
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
})

func openExecutable() (*os.File, error) {
	f, err := os.Open("/proc/self/exe") // the file that was started, even when another has taken its place
	if !errors.Is(err, fs.ErrNotExist) {
		return f, err
	}
	path, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}
