package disk

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/system"
)

// TemporaryPrefix starts the names of unfinished files.
const TemporaryPrefix = ".pupil-tmp-"

// Content writes a file's content.
type Content func(io.Writer) error

// Bytes returns a Content that writes a slice.
func Bytes(data []byte) Content {
	return func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}
}

// Write makes or replaces a file. Readers see the old one or the new one, which outlives a power cut once Write has returned nil. A symbolic link
// is followed, and a device or pipe is just written to. See Successor for the mode.
func Write(path string, mode fs.FileMode, content Content) error {
	return Together(func(b *Batch) error { return b.Write(path, mode, content) })
}

// Create is like Write, but returns fs.ErrExist if the file exists.
func Create(path string, mode fs.FileMode, content Content) error {
	return Together(func(b *Batch) error { return b.Create(path, mode, content) })
}

// Temporary writes a file named prefix plus a random suffix, and returns its path. flush syncs it to disk. A failure leaves no file.
func Temporary(prefix string, mode fs.FileMode, flush bool, content Content) (string, error) {
	path := prefix + rand.Text()
	f, err := OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return "", err
	}
	if err = content(f); err == nil && flush {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return "", errors.Join(err, Remove(path))
	}
	return path, nil
}

// Successor is Temporary for a file that will be renamed to path. If a file is there, the new one gets its permissions, and as far as possible its owner and
// group. The exception is a secret, whose mode admits only its owner.
func Successor(path, prefix string, mode fs.FileMode, content Content) (string, error) {
	old, err := os.Stat(path)
	if err != nil || !old.Mode().IsRegular() || mode&0o077 == 0 {
		return Temporary(prefix, mode, true, content)
	}
	return Temporary(prefix, 0o600, true, func(w io.Writer) error {
		system.Inherit(w.(File).File, old)
		return content(w)
	})
}

// Batch is a set of files that are replaced together.
type Batch struct {
	drafts []*draft
	claims map[string]claim // by folder
}

// draft is a file that has been written but not yet renamed.
type draft struct {
	path, temporary string
	replaces        bool
	old             string // where the file that it replaces is meanwhile
}

// Together installs all the files that add writes, or none. After a crash some may be missing, but old and new files are never mixed, and the old ones
// remain as NAME.old-XXXX.
func Together(add func(*Batch) error) error {
	b := Batch{claims: map[string]claim{}}
	defer func() {
		for _, c := range b.claims {
			c.release()
		}
	}()
	err := add(&b)
	if err == nil {
		err = b.commit()
	}
	for _, d := range b.drafts {
		if d.temporary != "" {
			err = errors.Join(err, RemoveTemporary(d.temporary))
		}
	}
	return err
}

// Write adds a file to the batch. See the function Write.
func (b *Batch) Write(path string, mode fs.FileMode, content Content) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		f, err := OpenFile(path, os.O_WRONLY, 0) // which refuses a folder
		if err != nil {
			return err
		}
		return errors.Join(content(f), f.Close())
	}
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if target, err := system.RealPath(path); err == nil { // else it leads nowhere, and is replaced
			path = target
		}
	}
	return b.add(&draft{path: path, replaces: true}, mode, content)
}

// Create adds a file that must not exist yet. See the function Create.
func (b *Batch) Create(path string, mode fs.FileMode, content Content) error {
	return b.add(&draft{path: path}, mode, content)
}

func (b *Batch) add(d *draft, mode fs.FileMode, content Content) (err error) {
	folder := filepath.Dir(d.path)
	if _, ok := b.claims[folder]; !ok {
		b.claims[folder] = newClaim(folder)
	}
	prefix := b.claims[folder].prefix
	d.temporary, err = Successor(d.path, prefix, mode, content)
	if e, ok := errors.AsType[*fs.PathError](err); ok && strings.HasPrefix(e.Path, prefix) && e.Op == "open" {
		e.Path = d.path // the name that the user knows
	}
	if err == nil {
		b.drafts = append(b.drafts, d)
	}
	return err
}

func (b *Batch) commit() error {
	if placed, err := b.place(); err != nil {
		return errors.Join(err, b.restore(placed))
	}
	var folders []string
	for _, d := range b.drafts {
		if folder := filepath.Dir(d.path); !slices.Contains(folders, folder) {
			folders = append(folders, folder)
			if err := SyncFolder(folder); err != nil {
				return err
			}
		}
	}
	var err error
	for _, d := range b.drafts {
		if d.old != "" {
			err = errors.Join(err, Remove(d.old))
		}
	}
	return err
}

// place moves the old files aside and then the new ones in, and says how many of these it has moved.
func (b *Batch) place() (int, error) {
	for _, d := range b.drafts {
		if !d.replaces || len(b.drafts) == 1 { // one file is replaced at a stroke
			continue
		}
		old := d.path + ".old-" + rand.Text()[:4]
		if err := Rename(d.path, old); err == nil {
			d.old = old
		} else if !errors.Is(err, fs.ErrNotExist) {
			return 0, err
		}
	}
	for i, d := range b.drafts {
		move := Place
		if d.replaces {
			move = Rename
		}
		if err := move(d.temporary, d.path); err != nil {
			return i, err
		}
		if d.replaces {
			d.temporary = ""
		}
	}
	return len(b.drafts), nil
}

// restore undoes what place has done.
func (b *Batch) restore(placed int) error {
	for _, d := range b.drafts[:placed] {
		if err := Remove(d.path); err != nil {
			return fmt.Errorf("%w; the previous version is next to it, as NAME.old-XXXX", err)
		}
	}
	var failed error
	for _, d := range b.drafts {
		if d.old != "" {
			if err := Rename(d.old, d.path); err != nil {
				failed = errors.Join(failed, fmt.Errorf("%w; rename %s to %s", err, d.old, d.path))
			}
		}
	}
	return failed
}
