//go:build unix

package system

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// KeepPrivate narrows the umask, so that this process and its children make nothing that more people can read than can read all of some paths. In a folder,
// it tries the first of the files that matter. Paths that do not exist are ignored.
func KeepPrivate(paths []string, matters func(name string) bool) {
	if mask := closedTo(paths, matters); mask != 0 {
		syscall.Umask(syscall.Umask(0o077) | int(mask))
	}
}

// closedTo returns the permissions of those who cannot read all of the paths. The folders around the working directory do not count, since they protect
// what is made there as well.
func closedTo(paths []string, matters func(name string) bool) (mask fs.FileMode) {
	const sample = 1000 // entries of a folder
	here, _ := RealPath(".")
	group := uint32(os.Getegid()) // which new files will have
	if info, err := os.Stat("."); err == nil && info.Mode()&fs.ModeSetgid != 0 {
		group = info.Sys().(*syscall.Stat_t).Gid
	}
	seen := map[string]bool{}
	visit := func(path string) {
		for ; !seen[path] && !strings.HasPrefix(here+"/", strings.TrimSuffix(path, "/")+"/"); path = filepath.Dir(path) {
			seen[path] = true
			mask |= barred(path, group)
		}
	}
	for _, path := range paths {
		root, err := RealPath(path)
		if err != nil || path == "" {
			continue
		}
		visit(root)
		left := sample
		_ = filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error { // the command reports what it cannot read
			if left--; left < 0 {
				return fs.SkipAll
			}
			if err == nil && e.IsDir() && path != root && strings.HasPrefix(e.Name(), ".") {
				return fs.SkipDir
			}
			if err == nil && !e.IsDir() && matters(e.Name()) {
				visit(path)
			}
			return nil
		})
	}
	return mask
}

// barred returns the permissions of those who cannot read a file or enter a folder: others, and the members of a group.
func barred(path string, group uint32) fs.FileMode {
	info, err := os.Stat(path)
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return 0
	}
	needed := fs.FileMode(0o4)
	if info.IsDir() {
		needed = 0o1
	}
	switch {
	case info.Mode()&needed != 0:
		return 0
	case info.Mode()&(needed<<3) != 0 && info.Sys().(*syscall.Stat_t).Gid == group:
		return 0o007
	}
	return 0o077
}
