package system

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/windows"

	"pupil/internal/base/sleep"
)

// ProgramEnding is the extension of executables.
const ProgramEnding = ".exe"

// Errors of sockets. Windows never returns those of package syscall.
const (
	ErrRefused = windows.WSAECONNREFUSED
	ErrReset   = windows.WSAECONNRESET
	ErrAborted = windows.WSAECONNABORTED
)

// PortTaken reports whether listening failed because of the port. Hyper-V and WSL reserve whole ranges, to which access is denied.
func PortTaken(err error) bool {
	return errors.Is(err, windows.WSAEADDRINUSE) || errors.Is(err, windows.WSAEACCES)
}

// RealPath is an absolute path without links or junctions. filepath.EvalSymlinks does not follow the latter.
func RealPath(path string) (string, error) {
	f, err := open(path, 0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	name := make([]uint16, windows.MAX_LONG_PATH)
	if _, err := windows.GetFinalPathNameByHandle(windows.Handle(f.Fd()), &name[0], uint32(len(name)), 0); err != nil { // as on some virtual drives
		if path, err = filepath.Abs(path); err != nil {
			return "", err
		}
		return filepath.EvalSymlinks(path)
	}
	return strings.NewReplacer(`\\?\UNC\`, `\\`, `\\?\`, "").Replace(windows.UTF16ToString(name)), nil
}

// Open opens a file for reading. Unlike os.Open, it lets others replace or remove the file meanwhile.
func Open(path string) (*os.File, error) { return open(path, windows.GENERIC_READ) }

func open(path string, access uint32) (*os.File, error) {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	h, err := windows.CreateFile(name, access, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE|windows.FILE_SHARE_DELETE,
		nil, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS, 0) // the flag opens folders, too
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

// StatGrowing is os.Stat for a file that another process may be writing. NTFS updates its size and time in the folder's listing only when it is closed.
func StatGrowing(path string) (fs.FileInfo, error) {
	f, err := open(path, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// patiently repeats an operation for some seconds while its file is in use. Virus scanners and the search indexer briefly hold new files.
func patiently(try func() error) error {
	const longestPause = 5 * time.Second
	for pauses := sleep.Doubling(time.Millisecond, 2*longestPause); ; {
		err, pause := try(), pauses.NextBackOff()
		if !inUse(err) || pause > longestPause {
			return err
		}
		time.Sleep(pause)
	}
}

func inUse(err error) bool {
	return errors.Is(err, windows.ERROR_ACCESS_DENIED) || errors.Is(err, windows.ERROR_SHARING_VIOLATION)
}

// Rename renames a file or folder, replacing any existing file.
func Rename(from, to string) error {
	err := patiently(func() error {
		err := rename(from, to)
		if inUse(err) {
			if info, e := os.Stat(to); e == nil && info.IsDir() {
				return &os.LinkError{Err: fs.ErrExist}
			}
		}
		return err
	})
	if e, ok := errors.AsType[*os.LinkError](err); ok {
		e.Op, e.Old, e.New = "rename", from, to
	}
	if inUse(err) {
		return fmt.Errorf("%w (is it open in another program?)", err)
	}
	return err
}

func rename(from, to string) error {
	if filepath.Dir(from) != filepath.Dir(to) {
		return os.Rename(from, to)
	}
	folder, err := os.OpenRoot(filepath.Dir(to)) // whose Rename also replaces files that are open
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Rename(filepath.Base(from), filepath.Base(to))
}

// Remove removes a file or an empty folder.
func Remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
		return err
	}
	return patiently(func() error { return os.Remove(path) })
}

func removeOnClose(f *os.File) (reopened *os.File, err error) {
	_ = f.Close() // nothing was written
	err = patiently(func() error {
		reopened, err = os.OpenFile(f.Name(), os.O_RDWR|windows.O_FILE_FLAG_DELETE_ON_CLOSE, 0o600)
		return err
	})
	return reopened, err
}

// NoHardLinks reports whether os.Link failed because the file system has none.
func NoHardLinks(err error) bool {
	return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, windows.ERROR_INVALID_FUNCTION)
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

func spaceAt(path string) (Space, error) {
	var free, size uint64
	name, err := windows.UTF16PtrFromString(path)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, &size, nil)
	}
	return Space{Free: int64(free), Size: int64(size)}, err
}
