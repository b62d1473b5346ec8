package dataset

import (
	"context"
	"image"
	"io"
	"iter"

	"pupil/internal/data/source"
)

// These names pass on to internal/data/source. The types are no aliases, so that what is added there is not promised to other programs.

// Split is a part of a data set that its maker has put into a folder of its own.
type Split struct {
	Name  string // SplitTrain, SplitValidation or SplitTest
	Place string // path or URL of its folder, or of its file
}

// Names of splits, whatever their folders are called.
const (
	SplitTrain      = source.SplitTrain
	SplitValidation = source.SplitValidation
	SplitTest       = source.SplitTest
)

// Splits finds the splits of a folder, in the order train, val, test.
func Splits(ctx context.Context, place string) ([]Split, error) {
	splits, err := source.Splits(ctx, place)
	return mapped(splits, func(s source.Split) Split { return Split(s) }), err
}

// SplitOf is the split that a folder of that name has; "" for none.
func SplitOf(folder string) string { return source.SplitOf(folder) }

// File is an image of a folder, a bucket or an archive.
type File struct {
	Path string // below the place, with slashes
	Read func(ctx context.Context) ([]byte, error)
}

// Listing is what is below a place.
type Listing struct {
	Pictures []File         // sorted by the elements of their paths
	Refused  []Refusal      // what cannot be followed or listed
	Others   map[string]int // how many files are no images, by ending
}

// List finds the images below a path or URL, whatever they are called.
func List(ctx context.Context, place string) (*Listing, error) {
	l, err := source.List(ctx, place)
	if err != nil {
		return nil, err
	}
	return &Listing{mapped(l.Images, func(f source.File) File { return File(f) }), mapped(l.Refused, refusal), l.Others}, nil
}

// Unread puts numbers of files that are not read, by ending, into words.
func Unread(others map[string]int) []string { return source.Unread(others) }

// IDX reads a pair of IDX files, the format of MNIST and its kin: 8-bit grey images, and labels. Either may be compressed with gzip.
type IDX struct {
	Count, Width, Height int

	files source.IDX
}

// ReadIDX reads the headers of two IDX files. labels is nil for images without labels.
func ReadIDX(images, labels io.Reader) (*IDX, error) {
	x, err := source.ReadIDX(images, labels)
	if err != nil {
		return nil, err
	}
	return &IDX{x.Count, x.Width, x.Height, *x}, nil
}

// Example is an image and its label, -1 for none.
type Example struct {
	Image *image.Gray
	Label int
}

// All gives the examples in the order of the files, each with an image of its own. An error is the last that it gives:
// a file that ends early, or has extra data after the last image. It can be used once.
func (x *IDX) All() iter.Seq2[Example, error] {
	return func(yield func(Example, error) bool) {
		x.files.Count, x.files.Width, x.files.Height = x.Count, x.Width, x.Height
		x.files.All()(func(e source.Example, err error) bool { return yield(Example(e), err) })
	}
}

// IsTar reports whether a file's name is that of a tar file, compressed or not.
func IsTar(file string) bool { return source.IsTar(file) }

// CommonRoot is the folder in which an archive has folders of classes: "photos/" of photos/cat/1.jpg and photos/dog/1.jpg. "" when there is none.
func CommonRoot(names []string) string { return source.CommonRoot(names) }

// ClassName is the form of a class's name in which equal names are equal bytes: UTF-8 in Unicode's normal form C.
func ClassName(name string) string { return source.ClassName(name) }

// Lookalikes reports classes whose names people take for the same.
func Lookalikes(classes []string) []string { return source.Lookalikes(classes) }
