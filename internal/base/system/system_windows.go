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

// ProgramEnding ends the names of programs' files.
const ProgramEnding = ".exe"

// Open opens a file to read it. Others can replace and remove it meanwhile, which those of os.Open keep them from.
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

// Rename gives a file or folder another name, and replaces a file that has it. Scanners for viruses open new files for
// a moment, in which nobody can rename them.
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

// SyncFolder has nothing to do: NTFS keeps a journal of folders' entries, and gives no way to flush those of one.
func SyncFolder(string) error { return nil }

// DrawOn prepares a terminal for escape sequences, which consoles do not follow before they are told to.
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

// Lock takes the lock of a file, which ends when the file is closed or its process ends. Without wait it returns ErrLocked where another process has it.
func Lock(f *os.File, wait bool) error {
	var how uint32 = windows.LOCKFILE_EXCLUSIVE_LOCK
	if !wait {
		how |= windows.LOCKFILE_FAIL_IMMEDIATELY
	}
	// Others can still read the file: the byte that is locked lies far behind its end.
	err := windows.LockFileEx(windows.Handle(f.Fd()), how, 0, 1, 0, &windows.Overlapped{OffsetHigh: 1 << 30})
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING) {
		return ErrLocked
	}
	return err
}

// Share returns nil: Windows cannot lock folders.
func Share(string) *os.File { return nil }

// OwnGroup keeps Ctrl-C, which a terminal sends to the whole group in front, from a child.
func OwnGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// ProcessorSeconds is the processor time that this process has taken, of all its threads together; 0: not known.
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

// Taken are the bytes that a file takes on disk; holes are not known of.
func Taken(info fs.FileInfo) int64 { return info.Size() }

// FileName makes of a name without a slash one that a file can have. What Windows forbids is replaced by signs that look alike.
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

// FileNumber distinguishes a file from others on its disk, and stays the same when the file is moved there. It is 0 where a listing does not have it.
func FileNumber(fs.FileInfo) uint64 { return 0 }

// DiskFull reports whether a write failed for lack of space or quota.
func DiskFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) || errors.Is(err, syscall.ENOSPC)
}
