package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/sync/errgroup"

	"pupil/augment/filetype"
	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/video"
	"pupil/storage/archive"
)

// isImage reports whether a file's name is that of an image that is read here.
func isImage(file string) bool { return filetype.Picture(file) || heif.Named(file) }

// isContent reports whether a file's first bytes are those of a supported image.
func isContent(head []byte) bool {
	return filetype.Recognise(head) || filetype.Phone(head) && heif.Program() != ""
}

// listFiles lists a tree, and marks the files that are images or stand for sets: by their names, else by their first bytes.
func listFiles(ctx context.Context, t tree) ([]leaf, []imagefile.Refusal, error) {
	leaves, refused, err := t.list(ctx)
	if err != nil {
		return nil, nil, err
	}
	const requests = 16 // at a time
	group, within := errgroup.WithContext(ctx)
	group.SetLimit(requests)
	for i := range leaves {
		l := &leaves[i]
		if isDrawn(l.path, leaves) {
			continue
		}
		if l.image = isImage(l.path); l.image || !filetype.Opaque(l.path) && filetype.Ending(l.path) != ".csv" || l.size == 0 {
			l.set = !l.image && isSet(l.path, nil)
			continue
		}
		group.Go(func() error {
			head, err := readHead(within, t, l)
			l.image, l.set = isContent(head), isSet(l.path, head)
			return err
		})
	}
	return leaves, refused, errors.Join(group.Wait(), ctx.Err())
}

// readHead returns a file's first bytes, or nothing if it cannot be opened.
func readHead(ctx context.Context, t tree, l *leaf) (_ []byte, err error) {
	in, err := t.open(ctx, l.path, 0, min(l.size, filetype.HeadSize))
	if err != nil {
		return nil, ctx.Err()
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	head, err := io.ReadAll(in)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", t.origin(l.path), err)
	}
	return head, nil
}

// withContent passes a file to use, unpacked where it is compressed.
func withContent(ctx context.Context, t tree, name string, use func(content io.Reader) error) error {
	in, err := t.open(ctx, name, 0, -1)
	if err != nil {
		return err
	}
	content, err := archive.Unpack(in)
	if err == nil {
		err = use(content)
	}
	return errors.Join(err, in.Close())
}

// contentHead returns the first bytes of a file, unpacked where it is compressed.
func contentHead(ctx context.Context, t tree, name string) ([]byte, error) {
	head := make([]byte, filetype.HeadSize)
	err := withContent(ctx, t, name, func(content io.Reader) error {
		n, err := io.ReadFull(content, head)
		head = head[:n]
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		return err
	})
	return head, err
}

// contents are what is in a folder, before its layout is known. A copy with other paths is a view of some of its images.
type contents struct {
	tree   tree
	place  string
	leaves []leaf      // all files
	raw    []string    // the paths of all images, as the tree has them
	full   []string    // the same in UTF-8
	found  []*leaf     // of all images; nil if they are the rows of a table
	table  *classTable // of all images; may be nil
	whole  *Source     // the first part, which has the notes
	shown  bool        // as in Options
	brief  bool        // likewise

	paths   []string // of the view's images, from the level of the classes on
	at      []int    // their numbers among all
	folder  string   // that level, for people
	wrapper string   // the folders between the split's and that level
	split   string
	source  *Source   // of the view, as yet without images and classes
	train   *contents // the view to train on, if this is another

	merged        bool // it is made of the class folders of several splits
	tabled, named bool // whether the classes come from the table, or from file names
}

func readContents(ctx context.Context, t tree, place string) (*contents, error) {
	leaves, refused, err := listFiles(ctx, t)
	if err != nil {
		return nil, err
	}
	return newContents(t, place, leaves, refused), nil
}

func newContents(t tree, place string, leaves []leaf, refused []imagefile.Refusal) *contents {
	s := &Source{Place: t.origin(""), Refused: refused, Others: map[string]int{}}
	c := &contents{tree: t, place: place, leaves: leaves, whole: s, source: s}
	c.at, c.raw, c.found = make([]int, 0, len(leaves)), make([]string, 0, len(leaves)), make([]*leaf, 0, len(leaves))
	for i, l := range leaves {
		if l.image {
			c.at, c.raw, c.found = append(c.at, len(c.raw)), append(c.raw, l.path), append(c.found, &leaves[i])
		} else {
			s.Others[filetype.Ending(l.path)]++
		}
	}
	if z, ok := t.(*archiveTree); ok && !IsTar(z.name) {
		c.note("%s is a zip archive, and is read as a folder", z.within.origin(z.name))
	}
	c.full = s.escaped(c.raw)
	c.paths = c.full
	return c
}

func (c *contents) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.whole.Notes, text) {
		c.whole.Notes = append(c.whole.Notes, text)
	}
}

// used removes files from the count of unread ones.
func (c *contents) used(ending string, files int) {
	if c.whole.Others[ending] -= files; c.whole.Others[ending] <= 0 {
		delete(c.whole.Others, ending)
	}
}

// flat reports whether no image of a view is in a folder.
func (c *contents) flat() bool {
	return !slices.ContainsFunc(c.paths, func(p string) bool { return strings.Contains(p, "/") })
}

// origin names image i of a view in messages.
func (c *contents) origin(i int) string { return c.tree.origin(c.full[c.at[i]]) }

// stamp is the Image.Stamp of image i among all.
func (c *contents) stamp(i int) string {
	if z, ok := c.tree.(*archiveTree); ok {
		return z.files[z.root+c.raw[i]].stamp
	}
	return fmt.Sprint(c.found[i].size, c.found[i].modified)
}

// splitOf is the split that the table gives image i of a view, unless the folders give one.
func (c *contents) splitOf(i int) string {
	if c.table == nil || c.split != "" || c.table.unused != "" {
		return ""
	}
	return c.table.Splits[c.at[i]]
}

// add makes image i of a view an image of its source.
func (c *contents) add(i int, name string, label int) {
	origin := c.origin(i)
	t, raw := c.tree, endOf(origin, c.raw[c.at[i]]) // so that the image does not keep all contents in memory
	read := func(ctx context.Context) ([]byte, error) { return t.read(ctx, raw, imagefile.Packed) }
	if c.shown {
		read = shown(t, raw)
	}
	m := Image{Name: endOf(origin, name), Label: label, Origin: origin, Stamp: c.stamp(c.at[i]), Read: read, split: c.splitOf(i)}
	m.path = endOf(origin, c.full[c.at[i]])
	m.Predicted = c.tabled && c.table != nil && c.table.predicted[c.at[i]]
	if c.found != nil {
		m.size = c.found[c.at[i]].size
	}
	if video.Named(raw) {
		m.clip = &Clip{raw, t}
	}
	if c.source.Images == nil && !c.brief { // growing a list of a million would take twice its memory
		c.source.Images = make([]Image, 0, len(c.at))
	}
	c.source.Images = append(c.source.Images, m)
}

// endOf returns a text, in the memory of a longer one if that ends with it.
func endOf(long, text string) string {
	if strings.HasSuffix(long, text) {
		return long[len(long)-len(text):]
	}
	return text
}

// escaped returns file names as valid UTF-8, with a note if some were not.
func (s *Source) escaped(names []string) []string {
	first := slices.IndexFunc(names, func(name string) bool { return !utf8.ValidString(name) })
	if first < 0 {
		return names
	}
	names = slices.Clone(names)
	for i, name := range names {
		names[i] = charset.Escape(name)
	}
	s.Notes = append(s.Notes, fmt.Sprintf("some file names are not UTF-8, so their bytes are shown as numbers, as in %s; "+
		"rename them in UTF-8, and unpack an archive first", names[first]))
	return names
}

// Listing describes the files under a path or URL.
type Listing struct {
	Paths   []string            // of the images below the place, with slashes, sorted by their elements
	Refused []imagefile.Refusal // what cannot be followed or listed
	Others  map[string]int      // how many files are no images, by ending

	tree tree
}

// Reader returns the function that reads the image at one of the Paths.
func (l *Listing) Reader(path string) func(context.Context) ([]byte, error) {
	return converted(shown(l.tree, path))
}

// List finds the images below a path or URL, whatever they are called.
func List(ctx context.Context, place string) (*Listing, error) {
	t, err := openTree(ctx, place)
	if err != nil {
		return nil, err
	}
	c, err := readContents(ctx, t, place)
	if err != nil {
		return nil, err
	}
	return &Listing{Paths: c.raw, Refused: c.source.Refused, Others: c.source.Others, tree: t}, nil
}

// shown reads an image for a student, with errors that do not mention packing.
func shown(t tree, name string) func(context.Context) ([]byte, error) {
	return func(ctx context.Context) ([]byte, error) {
		data, err := t.read(ctx, name, imagefile.Shown)
		if bounded.Refused(err) {
			err = imagefile.Reason(err)
		}
		return data, err
	}
}

// Unread describes the counts of unread files, by extension.
func Unread(others map[string]int) []string {
	if len(others) == 0 {
		return nil
	}
	const most = 12 // endings that are named
	var endings, advice []string
	for _, ending := range slices.Sorted(maps.Keys(others)) {
		name := ending
		name = cmp.Or(name, "without an extension")
		endings = append(endings, fmt.Sprintf("%d %s", others[ending], name))
		if what := filetype.Advice(ending); what != "" && !slices.Contains(advice, what) {
			advice = append(advice, what)
		}
	}
	if len(endings) > most {
		endings = append(endings[:most], "and others")
	}
	return append([]string{"files that are not read as images: " + strings.Join(endings, ", ")}, advice...)
}
