package dataset

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"pupil/augment/filetype"
	"pupil/internal/bounded"
	"pupil/internal/charset"
	"pupil/storage/archive"
	"pupil/storage/labels"
	"pupil/storage/location"
)

// Source is a list of images with their classes, which Import packs. OpenSource makes one.
type Source struct {
	Place   string         // for people
	Classes []string       // names by label; empty when the images have no labels
	Images  []Image        // in an order that is a function of the source's content
	Refused []Refusal      // what looks like an image and cannot be one: links that lead nowhere, and such
	Others  map[string]int // how many files are no images, by their ending in lower case; see Unread
	Notes   []string       // what people may want to look into: classes whose names look the same, and such

	ordered   bool        // the images stay in their order; else the classes are mixed evenly
	temporary []io.Closer // files with what was unpacked, or made smaller
}

// Close removes what was unpacked to read the images. No image can be read after it.
func (s *Source) Close() error {
	var errs []error
	for _, c := range s.temporary {
		errs = append(errs, c.Close())
	}
	s.temporary = nil
	return errors.Join(errs...)
}

// Image is one image of a Source.
type Image struct {
	Name   string // below its class
	Label  int    // -1 for none
	Origin string // where it lies, for people
	Stamp  string // changes when the content does

	read     func(ctx context.Context) ([]byte, error)
	original *original // of an image that may be packed smaller; else nil
}

// Read returns the encoded image. An ErrImage is about this one alone.
func (m Image) Read(ctx context.Context) ([]byte, error) { return m.read(ctx) }

// Refusal says why an image is not packed.
type Refusal struct {
	Origin string `json:"origin"`
	Reason string `json:"reason"`
}

// Sum is the first 16 digits of the SHA-256 of an encoded image, by which it is known again.
func Sum(data []byte) string { return firstDigits(sha256.Sum256(data)) }

func firstDigits(sum [32]byte) string { return hex.EncodeToString(sum[:8]) }

// ErrImage says that an image cannot be packed, and nothing about the others. Test for it with errors.Is.
var ErrImage = errors.New("cannot pack image")

// errUnreadable marks an error of reading one image that says nothing about the others.
var errUnreadable = fmt.Errorf("%w: it cannot be read", ErrImage)

// unreadable makes an error of reading one image an errUnreadable.
func unreadable(err error) error { return readError{err} }

type readError struct{ reason error }

func (e readError) Error() string   { return fmt.Sprintf("%v: %v", errUnreadable, e.reason) }
func (e readError) Unwrap() []error { return []error{errUnreadable, e.reason} }

// reason is an error of reading a file that is no image, without the words about images.
func reason(err error) error {
	if e, ok := errors.AsType[readError](err); ok {
		return e.reason
	}
	return err
}

// The limits of files that are no pictures, and are read as a whole.
var (
	tableLimit = bounded.Limit{Bytes: labels.MaxBytes, Kind: "a table of labels", Advice: "keep only the columns of images and classes"}
	namesLimit = bounded.Limit{Bytes: 4 << 20, Kind: "a list of names", Advice: "remove it, and name the classes with --classes"}
	setLimit   = bounded.Limit{Bytes: 512 << 20, Kind: "a batch of CIFAR", Advice: "save its images as files"}
)

// SourceOptions say what a place does not tell by itself.
type SourceOptions struct {
	Labels  string         // path or URL of a table of the images' classes, or of IDX labels; "" looks for them beside the images
	Columns labels.Columns // of the table
	Classes []string       // names by label; nil for those of the source
}

// OpenSource is OpenSourceWith with less to choose.
func OpenSource(ctx context.Context, place, labels string, classes []string) (*Source, error) {
	return OpenSourceWith(ctx, place, SourceOptions{Labels: labels, Classes: classes})
}

// OpenSourceWith finds out what lies at a path or URL: a folder of images or a zip archive of one, tar files (one, or a folder of them), or files of
// a set such as MNIST, of which the images are named.
func OpenSourceWith(ctx context.Context, place string, o SourceOptions) (*Source, error) {
	s, err := openSource(ctx, place, o)
	if err != nil {
		return nil, fmt.Errorf("import %s: %w", location.Redact(place), err)
	}
	s.convert()
	return s, nil
}

func openSource(ctx context.Context, place string, o SourceOptions) (*Source, error) {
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
	leaves, refused, err := t.list(ctx)
	if err != nil {
		return nil, err
	}
	if err := recognise(ctx, t, leaves); err != nil {
		return nil, err
	}
	images := slices.ContainsFunc(leaves, func(l leaf) bool { return l.picture })
	var tars []string
	for _, l := range leaves {
		if IsTar(l.path) {
			tars = append(tars, l.path)
		}
	}
	if !images && len(tars) > 0 {
		slices.Sort(tars)
		return fromTars(ctx, t, tars, o)
	}
	if !images {
		if s, ok, err := fromSet(ctx, t, leaves, o); ok {
			return s, err
		}
	}
	return fromFolder(ctx, t, place, leaves, refused, o)
}

// fromFile makes a source of one file: its first bytes tell what it is, and its name where they do not.
func fromFile(ctx context.Context, t tree, name string, o SourceOptions) (*Source, error) {
	head, err := contentHead(ctx, t, name)
	if err != nil {
		return nil, err
	}
	what := filetype.Foreign(head)
	switch {
	case IsTar(name) || len(head) > 262 && string(head[257:262]) == "ustar":
		return fromTars(ctx, t, []string{name}, o)
	case cifarBatch.MatchString(path.Base(name)) || pickled(head):
		return fromCIFAR(ctx, t, name, o.Classes)
	case pixelTable.Match(charset.Unmark(head)):
		return fromPixels(ctx, t, name, o.Classes)
	case filetype.Recognise(head):
		return nil, errors.New("it is one image; name the folder that it lies in")
	case what != "":
		return nil, errors.New(what)
	case !bytes.HasPrefix(head, []byte{0, 0}):
		what = cmp.Or(filetype.Advice(filetype.Ending(name)), "name the folder of the images, and a table of their classes with --labels")
		return nil, errors.New("it is neither images nor an archive of them; " + what)
	}
	return fromIDX(ctx, t, name, o.Labels, o.Classes)
}

// contentHead returns the first bytes of a file, unpacked where it is compressed.
func contentHead(ctx context.Context, t tree, name string) (_ []byte, err error) {
	in, err := t.open(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	content, err := archive.Unpack(in)
	if err != nil {
		return nil, err
	}
	head := make([]byte, filetype.HeadSize)
	n, err := io.ReadFull(content, head)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return head[:n], err
}
