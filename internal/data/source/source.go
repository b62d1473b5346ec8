package source

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/bounded"
	"pupil/storage"
	"pupil/storage/labels"
)

// Source is a list of images with their classes. Open makes one.
type Source struct {
	Place   string         // for people
	Split   string         // of a part: SplitTrain, SplitValidation or SplitTest; "" where there are no splits
	Layout  string         // how the classes were found, for people
	Task    string         // what the images' targets mean; "": classes
	Classes []string       // names by label; empty when the images have no labels
	Images  []Image        // in an order that is a function of the source's content
	Refused []Refusal      // what looks like an image and cannot be one: links that lead nowhere, and such
	Others  map[string]int // how many files are no images, by their ending in lower case; see Unread
	Notes   []string       // what people may want to look into: classes whose names look the same, and such
	Ordered bool           // the order of the images is their maker's, and is to stay

	unpacked unpacked  // temporary files
	folder   tree      // of a tar file that is still to be read as a folder
	files    *contents // for Options.All, where the images are files
	joined   []*Source // the other parts, whose images it has
}

// Close removes what was unpacked to read the images. No image can be read after it.
func (s *Source) Close() error { return closeAll(s.joined, s.unpacked.Close()) }

// Image is one image of a Source.
type Image struct {
	Name   string // below its class
	Label  int    // -1 for none
	Target string // the label for another task than classes, as JSON; "": none
	Origin string // where it lies, for people
	Stamp  string // changes when the content does

	// Read returns the encoded image. An ErrImage is about this one alone.
	Read func(ctx context.Context) ([]byte, error)

	split string // by its labels; "" for none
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

// The limits of files that are no images, and are read as a whole.
var (
	tableLimit = bounded.Limit{Bytes: labels.MaxBytes, Kind: "a table of labels", Advice: "keep only the image and class columns"}
	namesLimit = bounded.Limit{Bytes: 4 << 20, Kind: "a list of names", Advice: "remove it, and name the classes with --classes"}
	setLimit   = bounded.Limit{Bytes: 512 << 20, Kind: "a CIFAR batch", Advice: "save its images as files"}
)

// Where classes come from, as values of Options.Labels.
const (
	Folders    = "folders"    // the top folders, whatever they are called
	Subfolders = "subfolders" // the folder that each image is in
	Names      = "names"      // the names of the files
	None       = "none"
)

// Options say what a place does not reveal by itself.
type Options struct {
	Labels  string         // path or URL of a file of labels, or one of the constants above; "" finds the classes
	Columns labels.Columns // of the table
	Classes []string       // names by label; nil for those of the source
	Loose   bool           // images outside the folders of classes, or that a table leaves out, have no label; else they are an error
	Shown   bool           // the images are for a network, and have its limit; else that of packing
	All     bool           // OpenParts returns one part with every image, even those that the layout has no use for

	// Packed reads the classes and images of a packed dataset; nil: its shards are read like any tar files.
	Packed func(context.Context, storage.Bucket) (*Source, error)

	from   string // Labels, where it is a constant
	divide bool   // for OpenParts
}

// Open finds out what is at a path or URL: a folder of images or a zip archive of one, tar or Parquet files (one, or a folder of them), or
// files of a set such as MNIST, of which the images are named.
func Open(ctx context.Context, place string, o Options) (*Source, error) {
	parts, err := openPlace(ctx, place, o)
	if err != nil {
		return nil, err
	}
	return parts[0], nil
}
