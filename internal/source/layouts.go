package source

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"strings"

	"pupil/augment/filetype"
)

// layout is one way in which people keep pictures and their classes. It has those fields that apply to it.
type layout struct {
	// isFile tells by a file's name and its first bytes, unpacked, whether fromFile reads it.
	isFile   func(name string, head []byte) bool
	fromFile func(ctx context.Context, t tree, name string, o Options) (*Source, error)
	// isSet tells whether a file of a folder stands for a set of images; head is nil where its ending says enough.
	isSet func(name string, head []byte) bool
	// setFiles are the names, in lower case, of the files that such a set is made of, if it is also read from a tar file.
	setFiles *regexp.Regexp
	// fromPictures reads a folder with pictures, and fromFolder one without. They return nil, nil for a folder of another layout.
	fromPictures, fromFolder func(ctx context.Context, c *contents, o Options) (*Source, error)
	// rename changes the paths of a zip archive's files, in place.
	rename func(paths []string)
}

// layouts lists all layouts. The first that fits a place reads it. As a variable, the list would depend on itself.
func layouts() []layout {
	return []layout{
		{rename: teachable},
		{isFile: isTarFile, fromFile: fromTar, fromFolder: fromTarFolder},
		{isFile: isCIFAR, fromFile: fromCIFAR, isSet: isCIFARSet, setFiles: cifarFiles},
		{isFile: isPixels, fromFile: fromPixels, isSet: isPixels},
		{isFile: isIDX, fromFile: fromIDX, isSet: isIDXSet, setFiles: idxFiles},
		{fromFolder: fromSet},
		{fromPictures: fromTable},
		{fromPictures: fromClassFolders},
	}
}

// fromPlace makes a source of a file or a folder.
func fromPlace(ctx context.Context, place string, o Options) (*Source, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, err
	}
	base, single, err := t.single(ctx)
	if err != nil {
		return nil, err
	}
	if single {
		return fromFile(ctx, t, base, o)
	}
	c, err := readContents(ctx, t, place)
	if err != nil {
		return nil, err
	}
	for _, l := range layouts() {
		from := l.fromPictures
		if len(c.paths) == 0 {
			from = l.fromFolder
		}
		if from != nil {
			if s, err := from(ctx, c, o); s != nil || err != nil {
				return s, err
			}
		}
	}
	return nil, errors.New(strings.Join(append([]string{"there are no images (PNG, JPEG, GIF, BMP, TIFF, WebP, PPM, PGM) and no archives"},
		Unread(c.source.Others)...), "; "))
}

// fromFile makes a source of one file: its first bytes tell what it is, and its name where they do not.
func fromFile(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	head, err := contentHead(ctx, t, name)
	if err != nil {
		return nil, err
	}
	for _, l := range layouts() {
		if l.isFile != nil && l.isFile(name, head) {
			return l.fromFile(ctx, t, name, o)
		}
	}
	if filetype.Recognise(head) {
		return nil, errors.New("it is one image; name the folder that it lies in")
	}
	if what := filetype.Foreign(head); what != "" {
		return nil, errors.New(what)
	}
	what := cmp.Or(filetype.Advice(filetype.Ending(name)), "name the folder of the images, and a table of their classes with --labels")
	return nil, errors.New("it is neither images nor an archive of them; " + what)
}
