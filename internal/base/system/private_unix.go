//go:build unix

package system

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// Inherit gives a new file the owner, group and permissions of the one that it replaces, as far as this user and the file system allow.
func Inherit(f *os.File, old fs.FileInfo) {
	mode, was := old.Mode().Perm(), old.Sys().(*syscall.Stat_t)
	if f.Chown(int(was.Uid), int(was.Gid)) != nil && f.Chown(-1, int(was.Gid)) != nil {
		mode &= 0o707 | mode<<3&0o070 // Another group gets no more than everybody.
	}
	_ = f.Chmod(mode) // FAT has no permissions.
}

// KeepPrivate narrows the umask, so that this process and its children make nothing that more people can read than can read all of some paths. In a folder,
// it tries the first of the files that matter. Paths that do not exist are ignored. outputs are all the places that the process may have been told to write to.
func KeepPrivate(paths, outputs []string, matters func(name string) bool) {
	if mask := closedTo(paths, outputs, matters); mask != 0 {
		syscall.Umask(syscall.Umask(0o077) | int(mask))
	}
}

// closedTo returns the permissions of those who cannot read all of the paths. A folder around both the working directory and the outputs does not count, since
// it protects what is made there as well.
func closedTo(paths, outputs []string, matters func(name string) bool) (mask fs.FileMode) {
	const sample = 1000 // entries of a folder
	here, _ := RealPath(".")
	for _, output := range outputs {
		for place := Resolve(output); !Within(place, here) && here != filepath.Dir(here); {
			here = filepath.Dir(here)
		}
	}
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
