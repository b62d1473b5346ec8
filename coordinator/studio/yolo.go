package studio

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/bounded"
	"pupil/internal/data/annotation"
	"pupil/internal/data/target"
)

// This file holds the edits of a project with boxes. Each image that is annotated has a YOLO file of the same name beside it.

const (
	boxedFolder = "images"      // in imagesFolder; it takes all uploads
	classesFile = "classes.txt" // likewise
	labelEnding = ".txt"
	mostClasses = 300
)

func labelFile(image string) string {
	return strings.TrimSuffix(image, filepath.Ext(image)) + labelEnding
}

// readText returns "" for a file that is not there, and a line break for an empty one.
func readText(path string) (string, error) {
	const largest = 16 << 20
	switch info, err := os.Stat(path); {
	case errors.Is(err, fs.ErrNotExist):
		return "", nil
	case err != nil:
		return "", err
	case !info.Mode().IsRegular():
		return "", fmt.Errorf("%s is not a file", filepath.Base(path))
	case info.Size() > largest:
		return "", fmt.Errorf("%s is %w: the limit is %d MB", filepath.Base(path), bounded.ErrTooLarge, largest>>20)
	case info.Size() == 0:
		return "\n", nil
	}
	data, err := os.ReadFile(path)
	return string(data), err
}

// labelTaken reports whether a new image would share its label file with another, or find one that is not its own.
func labelTaken(image string) bool {
	label := labelFile(image)
	return annotation.IsList(filepath.Base(label)) || slices.ContainsFunc(strings.Fields("txt jpg jpeg png webp bmp gif tif tiff"), func(ending string) bool {
		stem := strings.TrimSuffix(label, labelEnding)
		return isThere(stem+"."+ending) || isThere(stem+"."+strings.ToUpper(ending))
	})
}

// moveToBoxes moves an image to the boxedFolder, with its label file if it has one. The caller holds p.mu.
func (p *Project) moveToBoxes(image string) error {
	folder := p.path(imagesFolder, boxedFolder)
	name, _, err := place(folder, filepath.Base(image), -1, "", labelTaken)
	if err != nil {
		return err
	}
	to := filepath.Join(folder, name)
	if err := moveFile(image, to); err != nil || !isThere(labelFile(image)) || annotation.IsList(filepath.Base(labelFile(image))) {
		return err
	}
	return moveFile(labelFile(image), labelFile(to))
}

// boxClasses returns the classes by their numbers.
func (p *Project) boxClasses() ([]string, error) {
	text, err := readText(p.path(imagesFolder, classesFile))
	if err != nil {
		return nil, err
	}
	classes, err := annotation.ReadNames([]byte(text))
	if err != nil {
		return nil, refuse("%s: %w", p.path(imagesFolder, classesFile), err)
	}
	return classes, nil
}

// writeClasses refuses a list that would be read as something else.
func (p *Project) writeClasses(e *edit, classes []string) error {
	text := strings.Join(classes, "\n") + "\n"
	if len(classes) > mostClasses {
		return refuse("the page takes up to %d classes of boxes; for more, run `pupil train` in a terminal", mostClasses)
	}
	if back, err := annotation.ReadNames([]byte(text)); err != nil || !slices.Equal(back, classes) {
		return refuse("%s cannot hold that name; choose one that begins with a letter", classesFile)
	}
	return e.write(p.path(imagesFolder, classesFile), text)
}

// findClass returns the name for what someone has typed, and its number; -1: it is new.
func findClass(classes []string, typed string) (name string, number int, err error) {
	if number = slices.Index(classes, typed); number >= 0 {
		return typed, number, nil
	}
	if name, err = className(typed); err != nil {
		return "", -1, rejection{err}
	}
	if number = slices.IndexFunc(classes, func(class string) bool { return strings.EqualFold(class, name) }); number >= 0 {
		name = classes[number]
	}
	return name, number, nil
}

// addBoxClasses appends those that are new. It returns all classes, and the names that the given ones have among them.
func (p *Project) addBoxClasses(e *edit, typed ...string) (classes, names []string, err error) {
	if classes, err = p.boxClasses(); err != nil {
		return nil, nil, err
	}
	before := len(classes)
	for _, text := range typed {
		name, number, err := findClass(classes, text)
		if err != nil {
			return nil, nil, err
		}
		if names = append(names, name); number < 0 {
			classes = append(classes, name)
		}
	}
	if len(classes) > before {
		err = p.writeClasses(e, classes)
	}
	return classes, names, err
}

// renameBoxClass gives a class another name. With the name of another class it merges the two if that is allowed, and with "" it removes the class's boxes.
func (p *Project) renameBoxClass(class, typed string, merge bool) (name string, err error) {
	title := fmt.Sprintf("renamed %s to %s", class, typed)
	if typed == "" {
		title = "removed the class " + class
	}
	err = p.edit(title, func(e *edit) error {
		classes, err := p.boxClasses()
		from, to := slices.Index(classes, class), -1
		if err != nil || from < 0 {
			return errors.Join(err, fmt.Errorf("%w: %.80q is not a class", ErrMissing, class))
		}
		if typed == "" {
			return p.dropBoxClass(e, classes, from, -1)
		}
		switch name, to, err = findClass(classes, typed); {
		case err != nil:
		case to < 0 || to == from:
			name, _ = className(typed) // at most the case of its letters differs
			classes[from] = name
			err = p.writeClasses(e, classes)
		case merge:
			err = p.dropBoxClass(e, classes, from, to)
		default:
			err = nameTaken(name)
		}
		if err != nil {
			return err
		}
		return p.renameInStudents(e, class, name)
	})
	return name, err
}

// dropBoxClass gives a class's boxes to another, or for -1 removes them. The last class then takes the free number, and has both for a moment, so a kill
// between two files leaves no box with a wrong class.
func (p *Project) dropBoxClass(e *edit, classes []string, number, into int) error {
	last := len(classes) - 1
	if err := p.renumber(e, number, into); err != nil {
		return err
	}
	if classes[number] = classes[last]; number < last {
		if err := p.writeClasses(e, classes); err != nil {
			return err
		}
		if err := p.renumber(e, last, number); err != nil {
			return err
		}
	}
	return p.writeClasses(e, classes[:last])
}

// renumber changes a class's number in all label files, or for -1 removes its lines. All else stays as it is written.
func (p *Project) renumber(e *edit, from, to int) error {
	listing, err := album.List(p.path(imagesFolder))
	if err != nil {
		return err
	}
	for _, f := range listing.Files {
		path := labelFile(p.path(imagesFolder, f.Class, filepath.FromSlash(f.Name)))
		text, err := readText(path)
		if err == nil && text != "" {
			err = e.write(path, annotation.RenumberYOLO(text, from, to))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// versionOf identifies the text of a label file, so that a page can say which one it has seen.
func versionOf(text string) string { return album.SumOf([]byte(text)).String() }

// writeBoxes replaces an image's label, unless that has changed since a version. nil takes the label away.
func (p *Project) writeBoxes(e *edit, image string, boxes []target.Box, version string) error {
	if !isThere(image) {
		return missing(fs.ErrNotExist)
	}
	classes, err := p.boxClasses()
	if err != nil {
		return err
	}
	text := ""
	if boxes != nil {
		text = annotation.FormatYOLO(boxes, classes)
	}
	if _, err := annotation.ReadYOLO([]byte(text), "the boxes", classes); err != nil {
		return refuse("a box has no area, or a class that is gone; correct it, and save again")
	}
	before, err := readText(labelFile(image))
	if err != nil {
		return err
	}
	if versionOf(before) != version && before != text {
		return errChanged
	}
	return e.write(labelFile(image), text)
}

var errChanged = conflict{errors.New("this image's boxes were changed elsewhere")}

// conflict is an ErrBusy with a text of its own.
type conflict struct{ error }

func (conflict) Is(target error) bool { return target == ErrBusy }

func nameTaken(name string) error { return conflict{errors.New(name + " exists already")} }
