package studio

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"pupil/internal/base/disk"
)

const longestHistory = 200 // edits

// edit is one thing that the user has done to the folder. It can be undone while the studio runs.
type edit struct {
	title string
	steps []step
	grows time.Time // until when further uploads belong to it
}

// step is a change of one file or folder, and its inverse.
type step struct{ do, undo func() error }

// history is guarded by Project.mu.
type history struct{ done, undone []*edit }

// edit makes a change. What it has done before an error can be undone too.
func (p *Project) edit(title string, change func(*edit) error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	e := &edit{title: title}
	defer p.history.push(e)
	return change(e)
}

func (h *history) push(e *edit) {
	if len(e.steps) > 0 {
		h.done, h.undone = append(h.done[max(0, len(h.done)-longestHistory):], e), nil
	}
}

// upload is like edit, but joins the images that arrive one after the other. The caller holds Project.mu.
func (h *history) upload(change func(*edit) error) error {
	const pause = 10 * time.Second
	e := &edit{title: "added images"}
	if n := len(h.done); n > 0 && len(h.undone) == 0 && time.Now().Before(h.done[n-1].grows) {
		e = h.done[n-1]
	} else {
		defer h.push(e)
	}
	e.grows = time.Now().Add(pause)
	return change(e)
}

func (e *edit) take(s step) error {
	err := s.do()
	if err == nil {
		e.steps = append(e.steps, s)
	}
	return err
}

func (e *edit) rename(from, to string) error {
	return e.take(step{func() error { return moveFile(from, to) }, func() error { return moveFile(to, from) }})
}

// setAside moves a file or folder to a free name in a folder of removed ones, and returns that name. An undone upload may have taken it by the time of a redo.
func (e *edit) setAside(from, folder, name string) (string, error) {
	var to string
	err := e.take(step{func() error {
		to = filepath.Join(folder, free(folder, name))
		return moveFile(from, to)
	}, func() error { return moveFile(to, from) }})
	return filepath.Base(to), err
}

// moveFile renames a file or folder, and replaces none.
func moveFile(from, to string) error {
	old, err := os.Lstat(from)
	if err != nil {
		return missing(err)
	}
	if there, err := os.Lstat(to); err == nil && !os.SameFile(old, there) { // the same, where only the case of its letters changes
		return fmt.Errorf("%w: %s is in its way", ErrMissing, filepath.Base(to))
	}
	if err := disk.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	return missing(disk.Rename(from, to))
}

// makeFolder makes one, unless it is there. Undone, it stays if something has been put into it.
func (e *edit) makeFolder(path string) error {
	if isFolder(path) {
		return nil
	}
	return e.take(step{func() error { return disk.MkdirAll(path, 0o755) }, func() error { return removeEmpty(path) }})
}

func removeEmpty(folder string) error {
	if entries, err := os.ReadDir(folder); err != nil || len(entries) > 0 {
		return nil
	}
	return disk.Remove(folder)
}

// rewrite replaces a file with the JSON of a value.
func (e *edit) rewrite(path string, v any) error {
	before, err := os.ReadFile(path)
	undo := func() error { return missing(disk.Write(path, 0o644, disk.Bytes(before))) }
	if errors.Is(err, fs.ErrNotExist) {
		undo = func() error { return missing(disk.Remove(path)) }
	} else if err != nil {
		return err
	}
	return e.take(step{func() error { return missing(writeJSON(path, v)) }, undo})
}

// undo takes the last edit back, or with again does the last undone one once more.
func (p *Project) undo(again bool) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	from, to := &p.history.done, &p.history.undone
	if again {
		from, to = to, from
	}
	if len(*from) == 0 {
		return fmt.Errorf("%w: there is nothing to undo or redo", ErrBusy)
	}
	e := (*from)[len(*from)-1]
	*from, *to, e.grows = (*from)[:len(*from)-1], append(*to, e), time.Time{}
	steps, failed := slices.Backward(e.steps), error(nil)
	if again {
		steps = slices.All(e.steps)
	}
	for _, s := range steps {
		act := s.undo
		if again {
			act = s.do
		}
		if err := act(); failed == nil && err != nil { // the other files are not to blame
			failed = fmt.Errorf("part of %q was left unchanged: %w", e.title, err)
		}
	}
	return failed
}

// undoable returns the titles of the edits that undo and redo would take; "": none.
func (p *Project) undoable() (undo, redo string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := func(edits []*edit) string {
		if len(edits) == 0 {
			return ""
		}
		return edits[len(edits)-1].title
	}
	return last(p.history.done), last(p.history.undone)
}
