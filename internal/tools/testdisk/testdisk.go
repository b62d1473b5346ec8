// Package testdisk fails each file operation of a change in turn.
package testdisk

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"pupil/internal/base/disk"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/dir"
)

// Trial is one attempt at a change, in a folder of its own.
type Trial struct {
	Folder string
	Dies   bool // all operations after the one that fails do, too, as if the process had ended there

	t     *testing.T
	mu    sync.Mutex
	at    int      // number of the operation that fails
	log   []string // the operations up to it
	armed bool
}

// Each calls try for each operation of package disk that it makes within Do, twice: that one fails alone, and with all after it. Last nothing fails.
// try makes the old state, calls Do, and checks what is left.
func Each(t *testing.T, try func(t *testing.T, x *Trial)) {
	t.Helper()
	for at := 0; ; at++ {
		for _, dies := range []bool{false, true} {
			x := &Trial{Dies: dies, at: at}
			passed := t.Run(fmt.Sprintf("at=%d,dies=%t", at, dies), func(t *testing.T) {
				x.t, x.Folder = t, t.TempDir()
				defer func() { t.Logf("operations: %s", strings.Join(x.log, ", ")) }()
				try(t, x)
			})
			if at == 0 && x.Fault() == "" {
				t.Error("the change makes no operation of package disk")
			}
			if !passed || x.Fault() == "" {
				return
			}
		}
	}
}

// Do makes the change, wants an error if an operation has failed and else none, and says whether it is done.
func (x *Trial) Do(change func() error) (done bool) {
	x.t.Helper()
	err := x.Try(change)
	if (err == nil) != (x.Fault() == "") {
		x.t.Fatalf("the operation that failed is %q, and the error is %v", x.Fault(), err)
	}
	return err == nil
}

// Try is Do for a change that may get over a failure.
func (x *Trial) Try(change func() error) error {
	x.arm(true)
	defer x.arm(false)
	defer disk.Inject(x.Folder, x.fault)()
	return change()
}

func (x *Trial) arm(on bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.armed = on
}

// Fault names the first operation that has failed, and its file; "" if none has.
func (x *Trial) Fault() string {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.log) <= x.at {
		return ""
	}
	return x.log[x.at]
}

// Next counts an operation, and returns its error. Tests call it for operations that do not go through package disk.
func (x *Trial) Next(op, path string) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.armed || len(x.log) > x.at && !x.Dies {
		return nil
	}
	if len(x.log) <= x.at {
		x.log = append(x.log, op+" "+filepath.Base(path))
	}
	if len(x.log) > x.at {
		return syscall.EIO
	}
	return nil
}

// fault takes the removal of a folder apart, so that it can fail after each file. Systems have their own orders; two are tried.
func (x *Trial) fault(op, path string) error {
	if op == "remove all" {
		files := Files(path)
		if x.Dies {
			slices.Reverse(files)
		}
		for _, file := range files {
			if err := x.Next("remove", file); err != nil {
				return err
			}
			if err := os.Remove(filepath.Join(path, file)); err != nil {
				return err
			}
		}
	}
	return x.Next(op, path)
}

// Files are the names of all files below a folder, with slashes, sorted. A folder that is not there has none.
func Files(folder string) (names []string) {
	_ = fs.WalkDir(os.DirFS(folder), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			names = append(names, name)
		}
		return nil
	})
	return names
}

// Bucket is the trial's folder as a bucket.
func (x *Trial) Bucket() storage.Bucket {
	x.t.Helper()
	b, err := dir.New(x.Folder)
	if err != nil {
		x.t.Fatal(err)
	}
	return b
}

// State is the contents of files, by their names.
type State map[string]string

// Set writes files into the trial's folder.
func (x *Trial) Set(s State) {
	x.t.Helper()
	for name, content := range s {
		testfile.Write(x.t, filepath.Join(x.Folder, name), []byte(content))
	}
}

// Replaces makes a change of the files before into those after, and wants the one or the other, and no temporary file where it could be removed.
// Only a process that dies among several files may leave some of either, if all old ones are next to them.
func (x *Trial) Replaces(before, after State, change func() error) {
	x.t.Helper()
	x.Set(before)
	done := x.Do(change)
	now, aside := State{}, State{}
	for _, name := range Files(x.Folder) {
		content := string(testfile.Read(x.t, filepath.Join(x.Folder, name)))
		if old, _, ok := strings.Cut(name, ".old-"); ok {
			aside[old] = content
		} else if !strings.Contains(name, disk.TemporaryPrefix) {
			now[name] = content
			continue
		}
		if done || !x.Dies && !strings.HasPrefix(x.Fault(), "remove") && !strings.HasPrefix(x.Fault(), "sync folder") {
			x.t.Errorf("%s is left over", name)
		}
	}
	if maps.Equal(now, after) || !done && maps.Equal(now, before) {
		return
	}
	if x.Dies && len(after) > 1 {
		if within(now, before) {
			maps.Copy(aside, now)
		}
		if maps.Equal(aside, before) && (within(now, before) || within(now, after)) {
			return
		}
	}
	x.t.Errorf("the files are %q; before they were %q, and the change makes them %q", now, before, after)
}

func within(part, whole State) bool {
	for name, content := range part {
		if c, ok := whole[name]; !ok || c != content {
			return false
		}
	}
	return true
}
