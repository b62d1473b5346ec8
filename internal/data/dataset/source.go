package dataset

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"iter"
	"slices"
	"strconv"

	"pupil/internal/data/classname"
	"pupil/internal/data/imagefile"
)

// Source is a list of images with their classes, which Import packs. Package intake makes one.
type Source struct {
	Place   string              // for people
	Split   string              // of one of the Parts: splitname.Train, Validation or Test; "" where there are no splits
	Layout  string              // how the classes were found, for people
	Task    string              // see Manifest.Task
	Classes []string            // names by label; empty when the images have no labels
	Images  []Image             // in an order that is a function of the source's content
	Refused []imagefile.Refusal // what looks like an image and cannot be one: links that lead nowhere, and such
	Others  map[string]int      // how many files are no images, by their ending in lower case; see source.Unread
	Notes   []string            // what people may want to look into: classes whose names look the same, and such
	Groups  string              // see Manifest.Groups

	Aliases []classname.Alias // the classes of a model that some labels stand for, if their file says so

	Ordered bool      // the images stay in their order; else the classes are mixed evenly
	Packed  *Dataset  // that the images are from; else nil
	Found   io.Closer // what they were found in, which is closed with the source; may be nil

	temporary []io.Closer // files with what was made smaller
}

// Close removes what was unpacked to read the images. No image can be read after it.
func (s *Source) Close() error {
	var errs []error
	if s.Found != nil {
		errs = append(errs, s.Found.Close())
	}
	for _, c := range s.temporary {
		errs = append(errs, c.Close())
	}
	s.Found, s.temporary = nil, nil
	return errors.Join(errs...)
}

// Image is one image of a Source.
type Image struct {
	Name   string // below its class
	Label  int    // -1 for none
	Target string // see Sample.Target
	Origin string // where it lies, for people
	Path   string // of its file below the place; "": it is none
	Stamp  string // changes when the content does
	Group  string // see Sample.Group

	Predicted bool // its label is a model's answer, which nobody is known to have checked

	counted  bool      // its record has its statistics, so that Import need not decode it
	record   int32     // its number in surveyed
	surveyed *findings // nil: it has not been decoded by a survey
	read     func(ctx context.Context) ([]byte, error)
	run      iter.Seq[Image] // see WithRun; may be nil
	original *original       // of an image that may be packed smaller; else nil
}

// Read returns the encoded image. An imagefile.ErrImage is about this one alone.
func (m Image) Read(ctx context.Context) ([]byte, error) {
	if m.original != nil {
		return m.original.smaller(ctx, m.read)
	}
	return m.read(ctx)
}

// Reader returns Read as a function that does not keep the image in memory.
func (m Image) Reader() func(context.Context) ([]byte, error) {
	read, from := m.read, m.original
	if from == nil {
		return read
	}
	return func(ctx context.Context) ([]byte, error) { return from.smaller(ctx, read) }
}

// WithContent returns the image with other bytes, such as those of a part of it.
func (m Image) WithContent(read func(context.Context) ([]byte, error)) Image {
	m.Stamp = m.stamp()
	m.read, m.original, m.counted = read, nil, false
	return m
}

// WithRun returns an image that stands for some further ones too, which take its labels. Only Source.All gives these, so such a source cannot be packed.
func (m Image) WithRun(run iter.Seq[Image]) Image {
	m.run = run
	return m
}

// All gives the images of a source, each followed by its run.
func (s *Source) All(yield func(Image) bool) {
	for _, m := range s.Images {
		run := m.run
		if m.run = nil; !yield(m) {
			return
		} else if run == nil {
			continue
		}
		for other := range run {
			if other.Label, other.Target, other.Predicted = m.Label, m.Target, m.Predicted; !yield(other) {
				return
			}
		}
	}
}

// Sum is the first 16 digits of the SHA-256 of an encoded image, by which it is known again.
func Sum(data []byte) string { return firstDigits(sha256.Sum256(data)) }

// Key returns the number for a Sum.
func Key(sum string) uint64 {
	key, _ := strconv.ParseUint(sum, 16, 64) // what is no checksum belongs to no image
	return key
}

func firstDigits(sum [32]byte) string { return hex.EncodeToString(sum[:8]) }

// mapped converts each element of a slice.
func mapped[A, B any](in []A, convert func(A) B) []B {
	out := slices.Grow([]B(nil), len(in))
	for _, a := range in {
		out = append(out, convert(a))
	}
	return out
}
