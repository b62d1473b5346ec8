package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"pupil/augment/filetype"
)

// layout is one way in which people keep images and their classes. It has those fields that apply to it.
type layout struct {
	// name is what Source.Layout says of a file, unless fromFile has more to say.
	name string
	// isFile reports by a file's name and its first bytes, unpacked, whether fromFile reads it.
	isFile   func(name string, head []byte) bool
	fromFile func(ctx context.Context, t tree, name string, o Options) (*Source, error)
	// isSet reports whether a file of a folder stands for a set of images; head is nil where its ending says enough.
	isSet func(name string, head []byte) bool
	// setFiles names the files of such a set, in lower case, if it can also be read from a tar file.
	setFiles *regexp.Regexp
	// fromImages reads a folder with images, and fromFolder one without. They return nil, nil for a folder of another layout.
	fromImages, fromFolder func(ctx context.Context, c *contents, o Options) (*Source, error)
	// rename changes the paths of a zip archive's files, in place.
	rename func(paths []string)
}

// layouts lists all layouts. The first that fits a place reads it. As a variable, the list would depend on itself.
func layouts() []layout {
	return []layout{
		{rename: teachable},
		{isFile: isTarFile, fromFile: fromTar, fromFolder: fromTarFolder},
		{name: "batches of CIFAR", isFile: isCIFAR, fromFile: fromCIFAR, isSet: isCIFARSet, setFiles: cifarFiles},
		{name: "a table of pixels", isFile: isPixels, fromFile: fromPixels, isSet: isPixels},
		{name: "IDX files", isFile: isIDX, fromFile: fromIDX, isSet: isIDXSet, setFiles: idxFiles},
		{isFile: isParquet, fromFile: fromParquet},
		{name: "the frames of a clip", isFile: isClipFile, fromFile: fromClip},
		{fromFolder: fromSet},
		{fromImages: fromTable},
		{fromImages: fromKeywords},
		{fromImages: fromSubfolders},
		{fromImages: fromSidecars},
		{fromImages: fromNames},
		{fromImages: fromClassFolders},
	}
}

// fromPlace makes the parts of a file or a folder: one, unless the options divide it.
func fromPlace(ctx context.Context, place string, o Options) ([]*Source, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, err
	}
	base, single, err := t.single(ctx)
	if err != nil {
		return nil, err
	}
	if !single {
		return fromTree(ctx, t, place, o)
	}
	s, err := fromFile(ctx, t, base, o)
	if err != nil || s.folder == nil {
		return []*Source{s}, err
	}
	parts, err := fromTree(ctx, s.folder, place, o)
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	parts[0].unpacked = s.unpacked
	return parts, nil
}

func fromTree(ctx context.Context, t tree, place string, o Options) (found []*Source, err error) {
	if z, ok := t.(*archiveTree); ok && o.divide && slices.ContainsFunc(slices.Collect(maps.Keys(z.files)), isImage) {
		t = z.widened()
	}
	c, err := readContents(ctx, t, place)
	if err != nil {
		return nil, err
	}
	c.shown = o.Shown
	defer func() {
		if err == nil {
			found[0].Tables = Tables{root: t.origin(""), inside: c.tables()}
		}
	}()
	if parts, err := fromPacked(ctx, c, o); parts != nil || err != nil {
		return parts, err
	}
	if s, err := fromParquetFolder(ctx, c, o); s != nil || err != nil {
		return []*Source{s}, err
	}
	if parts, err := fromClips(ctx, c, o); parts != nil || err != nil {
		return parts, err
	}
	if len(c.paths) > 0 {
		if o.All {
			c.whole.files, c.brief = c, o.Brief
		}
		return fromAnnotated(ctx, c, o)
	}
	if o.divide && o.from != None {
		if splits, err := splitsOf(place, c.leaves); err != nil {
			return nil, err
		} else if len(splits) > 0 {
			return fromSplits(ctx, splits, o)
		}
	}
	for _, l := range layouts() {
		if l.fromFolder != nil {
			if s, err := l.fromFolder(ctx, c, o); s != nil || err != nil {
				return []*Source{s}, err
			}
		}
	}
	return nil, fmt.Errorf("%w%s", ErrEmpty, strings.Join(append([]string{""}, Unread(c.whole.Others)...), "; "))
}

// ErrEmpty means that a folder has nothing to read.
var ErrEmpty = errors.New("there are no images (PNG, JPEG, GIF, BMP, TIFF, WebP, PPM, PGM) and no archives")

// fromImages makes the parts of a folder with images. Each split has the first layout that fits it.
func fromImages(ctx context.Context, c *contents, o Options) (parts []*Source, err error) {
	c.findSidecars()
	views := c.arranged(o)
	labels, err := c.findLabels(ctx, views, o)
	if err != nil {
		return nil, err
	}
	if o.from == "" && o.Labels == "" {
		if err := c.sidecarBoxes(ctx); err != nil {
			labels.fatal = cmp.Or(labels.fatal, withoutLabels(err))
			labels.passed = append(labels.passed, "not used: "+err.Error())
		}
	}
	for i, v := range views {
		v.table = labels.merged
		if i > 0 {
			v.train, v.source = views[0], &Source{Place: c.whole.Place}
		}
		if err = v.read(ctx, o); err != nil {
			break
		}
		parts = append(parts, v.source)
	}
	labels.report()
	if refusal := labels.refusal(views[0], err != nil); refusal != nil {
		return nil, refusal
	}
	if errors.Is(err, ErrNotClasses) && len(labels.passed) > 0 {
		err = fmt.Errorf("%w\n%s", err, labels.passed[0])
	}
	return parts, err
}

// read fills the source of a view.
func (c *contents) read(ctx context.Context, o Options) error {
	c.source.Split = c.split
	for _, l := range layouts() {
		if l.fromImages != nil {
			if s, err := l.fromImages(ctx, c, o); s != nil || err != nil {
				return err
			}
		}
	}
	return nil // the last layout takes all
}

// fromFile reads a single file, which it identifies by its first bytes or else by its name.
func fromFile(ctx context.Context, t tree, name string, o Options) (*Source, error) {
	head, err := contentHead(ctx, t, name)
	if err != nil {
		return nil, err
	}
	for _, l := range layouts() {
		if l.isFile != nil && l.isFile(name, head) {
			s, err := l.fromFile(ctx, t, name, o)
			if err == nil {
				s.Layout = cmp.Or(s.Layout, l.name)
			}
			return s, err
		}
	}
	if filetype.Recognise(head) {
		return nil, oneFile("it is a single image; give the folder that contains it")
	}
	if what := filetype.Foreign(head); what != "" {
		return nil, oneFile(what)
	}
	what := cmp.Or(filetype.Advice(filetype.Ending(name)), "give the folder of images, and pass a table of their classes to --labels")
	return nil, oneFile("it is neither images nor an archive of them; " + what)
}

// ErrOneFile means that a file is not a collection of images.
var ErrOneFile = errors.New("not a collection of images")

// oneFile is an ErrOneFile that says what the file is instead.
type oneFile string

func (e oneFile) Error() string { return string(e) }
func (oneFile) Unwrap() error   { return ErrOneFile }
