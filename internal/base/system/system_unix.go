//go:build unix

package system

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// ProgramEnding is the extension of executables.
const ProgramEnding = ""

// Errors of sockets, which have other numbers on Windows.
const (
	ErrRefused = syscall.ECONNREFUSED
	ErrReset   = syscall.ECONNRESET
	ErrAborted = syscall.EPIPE
)

// PortTaken reports whether listening failed because of the port.
func PortTaken(err error) bool { return errors.Is(err, syscall.EADDRINUSE) }

// Prepare sets up the process when a program starts. Only Windows needs it.
func Prepare() {}

// Stopwatch times short work, for which time.Now is too coarse on Windows.
func Stopwatch() (elapsed func() time.Duration) {
	start := time.Now()
	return func() time.Duration { return time.Since(start) }
}

// RealPath is an absolute path without links. filepath.Abs would misread ".." in a working folder that was entered through a link.
func RealPath(path string) (string, error) {
	if !filepath.IsAbs(path) {
		here, err := os.Getwd()
		if err != nil {
			return "", err
		}
		path = here + "/" + path
	}
	return filepath.EvalSymlinks(path)
}

// Open opens a file to read it. Others can replace and remove it meanwhile.
func Open(path string) (*os.File, error) { return os.Open(path) }

// StatGrowing is os.Stat for a file that another process may be writing.
func StatGrowing(path string) (fs.FileInfo, error) { return os.Stat(path) }

// Rename gives a file or folder another name, and replaces a file that has it.
func Rename(from, to string) error { return os.Rename(from, to) }

// Remove removes a file or an empty folder.
func Remove(path string) error { return os.Remove(path) }

func removeOnClose(f *os.File) (*os.File, error) {
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// NoHardLinks reports whether os.Link failed because the file system has none.
func NoHardLinks(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EPERM)
}

// SyncFolder flushes a folder's entries to the disk.
func SyncFolder(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	if err = f.Sync(); errors.Is(err, errors.ErrUnsupported) || errors.Is(err, syscall.EINVAL) { // some network drives cannot
		err = nil
	}
	return errors.Join(err, f.Close())
}

// DrawOn prepares a terminal for escape sequences.
func DrawOn(*os.File) {}

// Quote makes a word safe for a shell.
func Quote(s string) string {
	if s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !strings.ContainsRune("-_./:=,@%+", r) && (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
	}) {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// Lock locks a file until it is closed or the process ends. Without wait, it returns ErrLocked if another process holds the lock.
func Lock(f *os.File, wait bool) error {
	how := syscall.LOCK_EX
	if !wait {
		how |= syscall.LOCK_NB
	}
	err := syscall.Flock(int(f.Fd()), how)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return ErrLocked
	}
	return err
}

// Share takes a shared lock on a folder, which excludes Lock until the result is closed or collected. It is nil if the folder cannot be opened.
func Share(folder string) *os.File {
	f, err := os.Open(folder)
	if err == nil {
		_ = syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) // not every file system has locks
	}
	return f
}

// OwnGroup puts a child in its own process group, so that Ctrl-C does not reach it.
func OwnGroup() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// ProcessorSeconds returns the CPU time of all this process's threads, or 0 if unknown.
func ProcessorSeconds() float64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return float64(u.Utime.Nano()+u.Stime.Nano()) / 1e9
}

// Taken returns a file's size on disk, excluding holes.
func Taken(info fs.FileInfo) int64 {
	const block = 512 // of Stat_t.Blocks, on all systems
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return min(info.Size(), int64(s.Blocks)*block)
	}
	return info.Size()
}

// FileName turns a name without slashes into a valid file name.
func FileName(name string) string { return name }

// FileNumber identifies a file on its disk, even after a rename. It is 0 if the listing does not provide it.
func FileNumber(info fs.FileInfo) uint64 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Ino
	}
	return 0
}

// DiskFull reports whether a write failed for lack of space or quota.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

func spaceAt(path string) (Space, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(path, &s); err != nil {
		return Space{}, err
	}
	block := int64(s.Bsize)
	return Space{Free: int64(s.Bavail) * block, Size: int64(s.Blocks) * block}, nil
}
