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
)

// TemporaryPrefix begins the names of files that are not in their place yet.
const TemporaryPrefix = ".pupil-tmp-"

// Content writes what a file shall have.
type Content func(io.Writer) error

// Bytes is a Content that is at hand.
func Bytes(data []byte) Content {
	return func(w io.Writer) error {
		_, err := w.Write(data)
		return err
	}
}

// Write makes or replaces a file. Readers see the old one or the new one, which outlives a power cut once Write has returned nil. A symbolic link
// is followed, and a device or pipe is just written to.
func Write(path string, mode fs.FileMode, content Content) error {
	return Together(func(b *Batch) error { return b.Write(path, mode, content) })
}

// Create is Write that replaces nothing: where there is a file, the error is fs.ErrExist.
func Create(path string, mode fs.FileMode, content Content) error {
	return Together(func(b *Batch) error { return b.Create(path, mode, content) })
}

// Temporary writes a file whose path is prefix and a random ending, and returns that path. With flush it is on the disk then. A failure leaves
// nothing.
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

// Batch is files that belong together.
type Batch struct {
	drafts []*draft
	claims map[string]claim // by folder
}

// draft is a file that is written, and not yet in its place.
type draft struct {
	path, temporary string
	replaces        bool
	old             string // where the file that it replaces is meanwhile
}

// Together puts all files that add names in their places, or none. A crash while they are moved can leave some missing, but never old ones
// among new ones; the old ones are then still there, as NAME.old-XXXX.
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
			err = errors.Join(err, Remove(d.temporary))
		}
	}
	return err
}

// Write is the function of that name, as a part of the batch.
func (b *Batch) Write(path string, mode fs.FileMode, content Content) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		f, err := OpenFile(path, os.O_WRONLY, 0) // which refuses a folder
		if err != nil {
			return err
		}
		return errors.Join(content(f), f.Close())
	}
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if target, err := filepath.EvalSymlinks(path); err == nil { // else it leads nowhere, and is replaced
			path = target
		}
	}
	return b.add(&draft{path: path, replaces: true}, mode, content)
}

// Create is the function of that name, as a part of the batch.
func (b *Batch) Create(path string, mode fs.FileMode, content Content) error {
	return b.add(&draft{path: path}, mode, content)
}

func (b *Batch) add(d *draft, mode fs.FileMode, content Content) (err error) {
	folder := filepath.Dir(d.path)
	if _, ok := b.claims[folder]; !ok {
		b.claims[folder] = newClaim(folder)
	}
	prefix := b.claims[folder].prefix
	d.temporary, err = Temporary(prefix, mode, true, content)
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
		move := Link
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
