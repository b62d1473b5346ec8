package source

import (
	"context"
	"errors"
	"io"

	"pupil/internal/base/bounded"
	"pupil/internal/data/annotation"
	"pupil/internal/data/assume"
	"pupil/internal/data/classname"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
	"pupil/storage"
)

// Source is a list of images with their classes. Open makes one.
type Source struct {
	Place   string              // for people
	Split   string              // of a part: splitname.Train, Validation or Test; "" where there are no splits
	Layout  string              // how the classes were found, for people
	Task    string              // what the images' targets mean; "": classes
	Classes []string            // names by label; empty when the images have no labels
	Images  []Image             // in an order that is a function of the source's content
	Refused []imagefile.Refusal // unusable files that look like images, such as broken links
	Others  map[string]int      // counts of non-image files, by lower-case extension; see Unread
	Notes   []string            // warnings, such as class names that look the same
	Ordered bool                // the images keep their original order
	Tables  Tables              // of the first part
	Groups  string              // the rule by which packed images have their groups

	Aliases []classname.Alias // what the labels' file says about the classes of a model

	columns  []string // the tags, if each has a column
	typed    bool     // the tags are free text, whose spelling may vary
	findings annotation.Findings
	unpacked unpacked  // temporary files
	frames   io.Closer // the temporary file with the frames of clips; may be nil
	folder   tree      // of a tar file that is still to be read as a folder
	files    *contents // for Options.All, where the images are files
	joined   []*Source // the other parts, whose images it has
}

// Close removes what was unpacked to read the images. No image can be read after it.
func (s *Source) Close() error {
	err := s.unpacked.Close()
	if s.frames != nil {
		err, s.frames = errors.Join(err, s.frames.Close()), nil
	}
	return closeAll(s.joined, err)
}

// Image is one image of a Source.
type Image struct {
	Name   string // below its class
	Label  int    // -1 for none
	Target string // the label for another task than classes, as JSON; "": none
	Origin string // where it lies, for people
	Stamp  string // changes when the content does
	Group  string // of a packed image

	Predicted bool // its label is a model's answer, which nobody is known to have checked

	// Read returns the encoded image. An imagefile.ErrImage affects only this image.
	Read func(ctx context.Context) ([]byte, error)

	Run *Run // the further images that it stands for; nil without Options.Brief

	more  int      // images of its Run
	split string   // by its labels; "" for none
	blank bool     // a row or sidecar lists it without a tag, as it would if nobody had looked
	above []string // the keywords above its tags
	path  string   // below the place, if it is a file there
	size  int64    // of that file; 0: unknown
	clip  *Clip    // if that file is a video, whose frames are still to be extracted
}

// Path returns the path of the image's file below the place, or "" if it is not a file there.
func (m Image) Path() string { return m.path }

// Limits for files other than images that are read whole.
var (
	tableLimit       = bounded.Limit{Bytes: labelfile.MaxBytes, Kind: "a table of labels", Advice: "keep only the image and class columns"}
	groupsLimit      = bounded.Limit{Bytes: 512 << 20, Kind: "a table of groups", Advice: "keep only the image and group columns"}
	annotationsLimit = bounded.Limit{Bytes: 1 << 30, Kind: "a file of masks or boxes", Advice: "export fewer images at a time"}
	namesLimit       = bounded.Limit{Bytes: 4 << 20, Kind: "a list of names", Advice: "remove it, and name the classes with --classes"}
	setLimit         = bounded.Limit{Bytes: 512 << 20, Kind: "a CIFAR batch", Advice: "save its images as files"}
)

// Where classes come from, as values of Options.Labels.
const (
	Folders    = "folders"    // the top folders, whatever they are called
	Subfolders = "subfolders" // the folder that each image is in
	Names      = "names"      // the names of the files
	None       = "none"
)

// Options supply what cannot be detected from the data.
type Options struct {
	Labels  string            // path or URL of a file of labels, or one of the constants above; "" finds the classes
	Columns labelfile.Columns // of the table
	Classes []string          // names by label; nil for those of the source
	Loose   bool              // images outside the folders of classes, or that a table leaves out, have no label; else they are an error
	Shown   bool              // use the size limit for inference instead of that for packing
	Scored  bool              // labels that were given beside a guess in the studio count as predicted
	All     bool              // OpenParts returns one part with every image, even those that the layout has no use for
	Brief   bool              // with All and Loose: neighbours that differ only in their names are one Image, which has the others as its Run
	Task    string            // "": classes. One that package target does not know needs Labels to be None
	Assume  string            // words of package assume
	Named   bool              // a teacher reads the names of the classes, so images beside the class folders, or in a train split of boxes, need no labels

	Detections string // path or URL of a detector's results, which are no annotations even if they lie among the images

	// Progress is told how many clips have been decoded; it may be nil.
	Progress func(done, total int)

	// Packed reads the classes and images of a packed dataset; nil: its shards are read like any tar files.
	Packed func(context.Context, storage.Bucket) (*Source, error)

	assume  assume.Set
	from    string // Labels, where it is a constant
	anyTask bool   // no task was named, not even classes
	keep    string // the task whose targets stay, although no labels are read
	divide  bool   // for OpenParts
}

// Open reads a path or URL. It may be a folder or zip archive of images, a tar or Parquet file or a folder of them, or the image file of a set such as
// MNIST.
func Open(ctx context.Context, place string, o Options) (*Source, error) {
	parts, err := openPlace(ctx, place, o)
	if err != nil {
		return nil, err
	}
	return parts[0], nil
}

func (s *Source) kind() target.Kind { return target.KindOf(s.Task) }

func (o Options) kind() target.Kind { return target.KindOf(o.Task) }
