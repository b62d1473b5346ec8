package source

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/bounded"
	"pupil/storage/labels"
	"pupil/storage/location"
)

// Source is a list of images with their classes. Open makes one.
type Source struct {
	Place   string         // for people
	Classes []string       // names by label; empty when the images have no labels
	Images  []Image        // in an order that is a function of the source's content
	Refused []Refusal      // what looks like an image and cannot be one: links that lead nowhere, and such
	Others  map[string]int // how many files are no images, by their ending in lower case; see Unread
	Notes   []string       // what people may want to look into: classes whose names look the same, and such
	Ordered bool           // the order of the images is their maker's, and is to stay

	unpacked unpacked // temporary files
}

// Close removes what was unpacked to read the images. No image can be read after it.
func (s *Source) Close() error { return s.unpacked.Close() }

// Image is one image of a Source.
type Image struct {
	Name   string // below its class
	Label  int    // -1 for none
	Origin string // where it lies, for people
	Stamp  string // changes when the content does

	// Read returns the encoded image. An ErrImage is about this one alone.
	Read func(ctx context.Context) ([]byte, error)
}

// Refusal says why an image is not packed.
type Refusal struct{ Origin, Reason string }

// ErrImage says that an image cannot be packed, and nothing about the others. Test for it with errors.Is.
var ErrImage = errors.New("cannot pack image")

// errUnreadable marks an error of reading one image that says nothing about the others.
var errUnreadable = fmt.Errorf("%w: it cannot be read", ErrImage)

// unreadable makes an error of reading one image an errUnreadable.
func unreadable(err error) error { return readError{err} }

type readError struct{ reason error }

func (e readError) Error() string   { return fmt.Sprintf("%v: %v", errUnreadable, e.reason) }
func (e readError) Unwrap() []error { return []error{errUnreadable, e.reason} }

// Reason is an error of reading a file, without the words about packing images.
func Reason(err error) error {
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

// Options say what a place does not tell by itself.
type Options struct {
	Labels  string         // path or URL of a table of the images' classes, or of IDX labels; "" looks for them beside the images
	Columns labels.Columns // of the table
	Classes []string       // names by label; nil for those of the source
	Loose   bool           // images beside the folders of classes have no label; else they are an error
}

// Open finds out what lies at a path or URL: a folder of images or a zip archive of one, tar files (one, or a folder of them), or files of
// a set such as MNIST, of which the images are named.
func Open(ctx context.Context, place string, o Options) (*Source, error) {
	s, err := fromPlace(ctx, place, o)
	if err != nil {
		return nil, fmt.Errorf("import %s: %w", location.Redact(place), err)
	}
	s.convert()
	return s, nil
}
