// Package shipping gives the model that is in use a lasting name, which is a symbolic link to its folder.
package shipping

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
)

// Previous ends the name of the link to the model that was shipped before.
const Previous = ".previous"

// Shipment says where a name leads. The paths are relative to the name's folder, as the links have them.
type Shipment struct {
	Name     string `json:"name"`
	Model    string `json:"model"`
	Previous string `json:"previous,omitempty"` // "": there is no way back
	Changed  bool   `json:"changed"`
}

// Ship points a name at a model's folder. A reader finds the old model or the new one at every moment.
func Ship(folder, name string) (Shipment, error) {
	name = filepath.Clean(name)
	s, folder, parent := Shipment{Name: name}, system.Resolve(folder), system.Resolve(filepath.Dir(name))
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return s, usage.Errorf("%s is no folder on this machine; give that of a run or a student", folder)
	} else if _, err := os.Stat(parent); errors.Is(err, fs.ErrNotExist) {
		return s, usage.Errorf("the folder %s does not exist; create it, or choose another name", filepath.Dir(name))
	} else if system.Within(parent, folder) {
		return s, usage.Errorf("%s would be in the folder that it stands for; choose a name outside it", name)
	}
	was, err := target(name)
	if err != nil {
		return s, err
	}
	if s.Previous, err = target(name + Previous); err != nil {
		return s, err
	}
	if s.Model, err = filepath.Rel(parent, folder); err != nil { // It is on another drive.
		s.Model = folder
	}
	if s.Changed = was == "" || system.Resolve(name) != folder; !s.Changed {
		return s, nil
	}
	if was != "" {
		s.Previous = was
		if err := point(name+Previous, was); err != nil {
			return s, err
		}
	}
	return s, point(name, s.Model)
}

// Is reports whether a name is a link.
func Is(name string) bool {
	to, _ := target(filepath.Clean(name)) // Anything else is none.
	return to != ""
}

// target returns what a link holds, or "" if nothing has that name.
func target(name string) (string, error) {
	switch info, err := os.Lstat(name); {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", err
	case info.Mode()&fs.ModeSymlink == 0:
		return "", usage.Errorf("%s exists and is no link, so it is left as it is; choose another name, such as live", name)
	}
	return os.Readlink(name)
}

func point(name, to string) error {
	work, remove, err := disk.WorkFolder(filepath.Dir(name))
	if err != nil {
		return fmt.Errorf("make the link %s: %w", name, err)
	}
	defer remove()
	link := filepath.Join(work, "link")
	if err := os.Symlink(to, link); err != nil {
		return fmt.Errorf("make the link %s: %w", name, err)
	}
	if err := disk.Rename(link, name); err != nil {
		return err
	}
	return disk.SyncFolder(filepath.Dir(name))
}

// Text says what has happened, and how to undo it.
func (s Shipment) Text() string {
	switch {
	case !s.Changed:
		return fmt.Sprintf("%s is %s already.", s.Name, s.Model)
	case s.Previous == "":
		return fmt.Sprintf("%s is now %s.", s.Name, s.Model)
	}
	return fmt.Sprintf("%s is now %s. To go back to %s: pupil ship %s %s", s.Name, s.Model, s.Previous, system.Quote(s.Name+Previous), system.Quote(s.Name))
}
