package system

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/windows"
)

// ProgramEnding is the extension of executables.
const ProgramEnding = ".exe"

// Open opens a file for reading. Unlike os.Open, it lets others replace or remove the file meanwhile.
func Open(path string) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	h, err := windows.CreateFile(name, windows.GENERIC_READ, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE|windows.FILE_SHARE_DELETE,
		nil, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS, 0) // the flag opens folders, too
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

// Rename renames a file or folder, replacing any existing file. It allows for virus scanners, which briefly lock new files.
func Rename(from, to string) error {
	if filepath.Dir(from) != filepath.Dir(to) {
		return os.Rename(from, to)
	}
	folder, err := os.OpenRoot(filepath.Dir(to)) // whose Rename also replaces files that are open
	if err != nil {
		return err
	}
	defer folder.Close()
	const patience = 5 * time.Second
	for pause := time.Millisecond; ; pause *= 2 {
		err := folder.Rename(filepath.Base(from), filepath.Base(to))
		if !errors.Is(err, windows.ERROR_ACCESS_DENIED) && !errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
			return err
		}
		if info, e := os.Stat(to); e == nil && info.IsDir() {
			return &os.LinkError{Op: "rename", Old: from, New: to, Err: fs.ErrExist}
		}
		if pause > patience {
			return err
		}
		time.Sleep(pause)
	}
}

// SyncFolder does nothing: NTFS journals folder entries, and has no call to flush them.
func SyncFolder(string) error { return nil }

// DrawOn enables escape sequences, which consoles ignore by default.
func DrawOn(f *os.File) {
	var mode uint32
	if windows.GetConsoleMode(windows.Handle(f.Fd()), &mode) == nil {
		_ = windows.SetConsoleMode(windows.Handle(f.Fd()), mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING) // older ones cannot
	}
}

// Quote makes a word safe for cmd and PowerShell.
func Quote(s string) string {
	if s != "" && !strings.ContainsAny(s, " \t&|<>()[]{}^;,'`$@#!%\"") {
		return s
	}
	return `"` + strings.ReplaceAll(s, `"`, `\"`) + `"`
}

// Lock locks a file until it is closed or the process ends. Without wait, it returns ErrLocked if another process holds the lock.
func Lock(f *os.File, wait bool) error {
	var how uint32 = windows.LOCKFILE_EXCLUSIVE_LOCK
	if !wait {
		how |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	// The locked byte is far beyond the end, so others can still read the file.
	err := windows.LockFileEx(windows.Handle(f.Fd()), how, 0, 1, 0, &windows.Overlapped{OffsetHigh: 1 << 30})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING) {
		return ErrLocked
	}
	return err
}

// Share returns nil: Windows cannot lock folders.
func Share(string) *os.File { return nil }

// OwnGroup puts a child in its own process group, so that Ctrl-C does not reach it.
func OwnGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// ProcessorSeconds returns the CPU time of all this process's threads, or 0 if unknown.
func ProcessorSeconds() float64 {
	var created, exited, kernel, user syscall.Filetime
	if err := syscall.GetProcessTimes(syscall.Handle(windows.CurrentProcess()), &created, &exited, &kernel, &user); err != nil {
		return 0
	}
	const tick = 1e-7 // of a Filetime, in seconds
	seconds := func(t syscall.Filetime) float64 {
		return tick * float64(uint64(t.HighDateTime)<<32|uint64(t.LowDateTime))
	}
	return seconds(kernel) + seconds(user)
}

// Taken returns a file's size, including any holes.
func Taken(info fs.FileInfo) int64 { return info.Size() }

// FileName turns a name without slashes into a valid file name, by replacing forbidden characters with similar ones.
func FileName(name string) string {
	name = strings.NewReplacer("<", "＜", ">", "＞", ":", "：", `"`, "＂", "|", "｜", "?", "？", "*", "＊").Replace(name)
	if strings.HasSuffix(name, ".") {
		name = strings.TrimSuffix(name, ".") + "․"
	}
	stem, _, _ := strings.Cut(strings.ToUpper(name), ".")
	switch stem = strings.TrimRight(stem, " "); {
	case stem == "CON", stem == "PRN", stem == "AUX", stem == "NUL",
		len(stem) == 4 && (strings.HasPrefix(stem, "COM") || strings.HasPrefix(stem, "LPT")) && stem[3] >= '0' && stem[3] <= '9':
		return "_" + name
	}
	return name
}

// FileNumber identifies a file on its disk, even after a rename. It is 0 if the listing does not provide it.
func FileNumber(fs.FileInfo) uint64 { return 0 }

// DiskFull reports whether a write failed for lack of space or quota.
func DiskFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) || errors.Is(err, syscall.ENOSPC)
}
