package studio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment/filetype"
	"pupil/coordinator/studio/album"
	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/data/assisted"
)

// AddClass makes a class, and returns its name as it is written.
func (p *Project) AddClass(typed string) (string, error) {
	name, err := p.folderFor(typed)
	if err != nil {
		return "", err
	}
	return name, p.edit("added the class "+name, func(e *edit) error { return e.makeFolder(p.path(imagesFolder, name)) })
}

// folderFor is the name of the folder for what someone has typed. That is one which is there already, if only the case of its letters differs.
func (p *Project) folderFor(typed string) (string, error) {
	if folder, err := p.folder(typed); err != nil || !isFolder(folder) || filetype.Leftover(typed) { // else any name that was given outside will do
		if typed, err = className(typed); err != nil {
			return "", err
		}
	}
	entries, _ := os.ReadDir(p.path(imagesFolder)) // a failure shows in what follows
	name := typed
	for _, e := range entries {
		if e.Name() == typed {
			return typed, nil
		} else if strings.EqualFold(charset.Compose(e.Name()), charset.Compose(typed)) { // macOS may list accents as separate marks
			name = e.Name()
		}
	}
	return name, nil
}

// RenameClass gives a class another name, also in the students. Where there is one of that name, the two become one.
func (p *Project) RenameClass(class, typed string) (string, error) {
	from, err := p.folder(class)
	if err != nil {
		return "", err
	}
	name, err := p.folderFor(typed)
	if name == class { // at most the case of its letters changes
		name, err = className(typed)
	}
	if err != nil || name == class {
		return name, err
	}
	title := fmt.Sprintf("renamed %s to %s", class, name)
	if album.IsUnsorted(name) {
		title = "removed the class " + class
	}
	return name, p.edit(title, func(e *edit) error {
		to := p.path(imagesFolder, name)
		old, err := os.Stat(from)
		if err != nil {
			return missing(err)
		}
		if there, absent := os.Stat(to); absent != nil || os.SameFile(old, there) {
			err = e.rename(from, to)
		} else {
			err = p.merge(e, class, name)
		}
		if err != nil || album.IsUnsorted(name) {
			return err
		}
		return p.renameInStudents(e, class, name)
	})
}

func (p *Project) merge(e *edit, class, into string) error {
	names, err := p.Pictures(class)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := p.moveOne(e, move{album.Path{Class: class, Name: name}, into}); err != nil {
			return err
		}
	}
	return p.removeClass(e, class)
}

// RemoveClass takes a class out, with its images: they are kept among those that were removed.
func (p *Project) RemoveClass(class string) error {
	return p.edit("removed the class "+class, func(e *edit) error { return p.removeClass(e, class) })
}

func (p *Project) removeClass(e *edit, class string) error {
	folder, err := p.folder(class)
	if err != nil {
		return err
	}
	if entries, err := os.ReadDir(folder); err == nil && len(entries) == 0 {
		return e.take(step{Kind: stepRmdir, Path: folder})
	}
	_, err = e.setAside(folder, p.path(removedFolder), class)
	return err
}

// move is an image, and the class that it is to have; "": it is taken out.
type move struct {
	album.Path
	To string `json:"to"`
}

// Move puts images into another class, or for "" takes them out: they are kept among those that were removed. It returns their new names.
func (p *Project) Move(images []album.Path, class string) ([]string, error) {
	moves := make([]move, len(images))
	for i, image := range images {
		moves[i] = move{image, class}
	}
	return p.move(moves)
}

func (p *Project) move(moves []move) ([]string, error) {
	names := make([]string, len(moves))
	return names, p.edit(titleOf(moves), func(e *edit) error { return p.moveAll(e, moves, names) })
}

// moveAll fills in the images' new names. It continues after one that is missing, and then returns that error.
func (p *Project) moveAll(e *edit, moves []move, names []string) (lost error) {
	for i, m := range moves {
		var err error
		if names[i], err = p.moveOne(e, m); err != nil && !errors.Is(err, ErrMissing) {
			return err
		}
		lost = cmp.Or(lost, err)
	}
	return lost
}

// findFolders replaces the typed classes of moves by the names of their folders.
func (p *Project) findFolders(moves []move) error {
	folders := map[string]string{"": ""}
	for i, m := range moves {
		if _, known := folders[m.To]; !known {
			folder, err := p.folderFor(m.To)
			if err != nil {
				return rejection{err}
			}
			folders[m.To] = folder
		}
		moves[i].To = folders[m.To]
	}
	return nil
}

func titleOf(moves []move) string {
	images := plural.Count(len(moves), "image")
	switch {
	case len(moves) == 0 || slices.ContainsFunc(moves, func(m move) bool { return m.To != moves[0].To }):
		return "labelled " + images
	case moves[0].To == "":
		return "removed " + images
	case album.IsUnsorted(moves[0].To):
		return "unlabelled " + images
	}
	return fmt.Sprintf("labelled %s as %s", images, moves[0].To)
}

func (p *Project) moveOne(e *edit, m move) (name string, err error) {
	from, err := p.file(m.Path)
	if err != nil || m.To == m.Class {
		return m.Name, err
	}
	if _, err := os.Lstat(from); err != nil {
		return "", missing(err)
	}
	if located := p.located.Load(); m.To == "" {
		name, err = e.setAside(from, p.path(removedFolder, m.Class), imageName(m.Name))
		if err == nil && located && isThere(labelFile(from)) {
			_, err = e.setAside(labelFile(from), p.path(removedFolder, m.Class), labelFile(name))
		}
		return name, err
	} else if located {
		return "", refuse("the images of a project with boxes are not sorted into classes")
	}
	to, err := p.folder(m.To)
	if err == nil {
		err = e.makeFolder(to)
	}
	if err != nil {
		return "", err
	}
	name = free(to, imageName(m.Name))
	return name, e.rename(from, filepath.Join(to, name))
}

// isLoose reports whether an entry beside the classes' folders is an image.
func isLoose(e fs.DirEntry) bool {
	return e.Type().IsRegular() && !filetype.Leftover(e.Name()) && album.IsImage(e.Name())
}

// gather moves the images that someone has put next to the classes' folders to the unsorted ones.
func (p *Project) gather() error {
	entries, err := os.ReadDir(p.path(imagesFolder))
	for _, entry := range entries {
		if name := entry.Name(); isLoose(entry) {
			p.mu.Lock()
			if to := p.path(imagesFolder, album.Unsorted); p.located.Load() {
				err = cmp.Or(err, p.moveToBoxes(p.path(imagesFolder, name)))
			} else {
				err = cmp.Or(err, moveFile(p.path(imagesFolder, name), filepath.Join(to, free(to, name))))
			}
			p.mu.Unlock()
		}
	}
	return err
}

func (p *Project) dismissed() (map[string][]string, error) {
	return readMap[string, []string](p.path(dismissedFile))
}

// dismiss notes images, by their sums, that a board of findings is not to show again.
func (p *Project) dismiss(board string, sums []string) error {
	return p.edit("kept "+plural.Count(len(sums), "image"), func(e *edit) error {
		dismissed, err := p.dismissed()
		if err != nil {
			return err
		}
		dismissed[board] = slices.Compact(slices.Sorted(slices.Values(append(dismissed[board], sums...))))
		return e.rewrite(p.path(dismissedFile), dismissed)
	})
}

// settings are the user's decisions that bear on the album.
func (p *Project) settings(ctx context.Context) (s album.Settings, err error) {
	c, err := p.Choices()
	if err != nil {
		return s, err
	}
	s.Words, s.About, s.Off = c.words(), c.About, p.located.Load()
	if s.Test, err = p.testSet(); err != nil {
		return s, err
	}
	if s.Assisted, err = assisted.Read(p.Folder); err != nil {
		return s, err
	}
	shown, err := p.shown()
	if err != nil {
		return s, err
	}
	if shown > 0 {
		if then, err := p.snapshot(ctx, shown); err == nil { // else no image is marked as new
			s.Known = then.Classes
		}
	}
	s.Dismissed, err = p.dismissed()
	return s, err
}
