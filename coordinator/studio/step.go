package studio

import (
	"fmt"
	"os"
	"path/filepath"

	"pupil/internal/base/disk"
)

// step is a change of one file or folder. It is plain data, with paths below the project's folder, so that it outlives the program.
type step struct {
	Kind   string `json:"kind"`
	Path   string `json:"path"`
	Other  string `json:"other,omitempty"`
	Before string `json:"before,omitempty"` // "": there is no file
	After  string `json:"after,omitempty"`
}

// The kinds of steps.
const (
	stepMove    = "move"    // Path to Other
	stepDiscard = "discard" // likewise, but to a free name
	stepAdd     = "add"     // the inverse of that
	stepMkdir   = "mkdir"
	stepRmdir   = "rmdir"
	stepWrite   = "write"
)

// apply takes a step in a project's folder, or takes it back.
func (s *step) apply(root string, forward bool) error {
	path, other := filepath.Join(root, s.Path), filepath.Join(root, s.Other)
	if s.Kind == stepAdd || s.Kind == stepRmdir {
		forward = !forward
	}
	switch s.Kind {
	case stepMkdir, stepRmdir:
		if forward {
			return disk.MkdirAll(path, 0o755)
		}
		return removeEmpty(path)
	case stepWrite:
		if forward {
			return replace(path, s.Before, s.After)
		}
		return replace(path, s.After, s.Before)
	}
	if !forward {
		return moveFile(other, path)
	}
	if s.Kind != stepMove { // another file may have taken the name since the last time
		s.Other = filepath.Join(filepath.Dir(s.Other), free(filepath.Dir(other), filepath.Base(other)))
	}
	return moveFile(path, filepath.Join(root, s.Other))
}

// valid reports whether a stored step is of a known kind, and stays within the project.
func (s step) valid() bool {
	switch s.Kind {
	case stepMove, stepDiscard, stepAdd:
		return filepath.IsLocal(s.Path) && filepath.IsLocal(s.Other)
	case stepMkdir, stepRmdir:
		return filepath.IsLocal(s.Path)
	}
	name := filepath.Base(s.Path)
	return s.Kind == stepWrite && filepath.IsLocal(s.Path) && (name == namesFile || name == dismissedFile || name == testFile || filepath.Ext(name) == labelEnding)
}

// replace changes a file's text, unless something else has changed it.
func replace(path, from, to string) error {
	now, err := readText(path)
	switch {
	case err != nil:
		return err
	case !isFolder(filepath.Dir(path)): // its student was deleted
		return nil
	case now != from:
		return fmt.Errorf("%s has changed since", filepath.Base(path))
	case to == "":
		return disk.Remove(path)
	}
	return disk.Write(path, 0o644, disk.Bytes([]byte(to)))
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

func removeEmpty(folder string) error {
	if entries, err := os.ReadDir(folder); err != nil || len(entries) > 0 {
		return nil
	}
	return disk.Remove(folder)
}
