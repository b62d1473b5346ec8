// Package annotation reads masks and boxes as labelling tools write them, and turns them into targets. docs/annotations.md has the rules.
//
// Masks tells a folder's masks from its images, Find matches the label files with the images, and Set.Read returns the targets. ListedSplits reads
// the splits that come with a dataset of any task.
package annotation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"pupil/internal/base/parallel"
	"pupil/internal/base/plural"
	"pupil/internal/data/assume"
	"pupil/internal/data/classname"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
	"pupil/storage"
)

// Folder reads files. Its methods are called concurrently.
type Folder interface {
	Read(ctx context.Context, path string) ([]byte, error)
	// Head returns the first n bytes, which the file must have.
	Head(ctx context.Context, path string, n int64) ([]byte, error)
	// Origin names a file in messages.
	Origin(path string) string
}

// File is a file of a folder.
type File struct {
	Folder Folder
	Path   string // with slashes
	Size   int64
}

func (f File) String() string { return f.Folder.Origin(f.Path) }

func (f File) read(ctx context.Context) ([]byte, error) { return f.Folder.Read(ctx, f.Path) }

// Files are what Find looks at.
type Files struct {
	Root   string // the images' folder
	Images []File
	Masks  []File
	Others []File // among which it finds labels and lists of classes
	Lists  []File // further lists of classes, for labels that have none among Others

	Chosen  bool              // the user has named Others
	Columns labelfile.Columns // of a table of boxes
	Assume  assume.Set
}

// Set is the labels that were found for some images.
type Set struct {
	images  []File
	index   *labelfile.Index
	lists   []*classList
	chosen  bool
	columns labelfile.Columns
	assume  assume.Set

	masks    map[int]File     // by image
	layers   map[int][]layer  // in place of masks, where each class has its own
	drawings map[int]*drawing // by image
	declared []string         // the classes that the drawings' files list, in their order
	formats  []string         // of the drawings
	splits   []string         // of the images, by their label files
	used     []File
	aliases  []classname.Alias
	doubts   []error // why tables with boxes cannot be read
	remarks  *remarks
	results  *results // nil unless the labels are a detector's
}

// Find matches masks and label files with images. It decodes only a few masks.
func Find(ctx context.Context, files Files) (*Set, error) { return find(ctx, files, nil) }

func find(ctx context.Context, files Files, r *results) (_ *Set, err error) {
	s := &Set{
		images: files.Images, index: labelfile.NewIndex(files.Root, paths(files.Images)), chosen: files.Chosen, columns: files.Columns, assume: files.Assume,
		masks: map[int]File{}, layers: map[int][]layer{}, drawings: map[int]*drawing{}, remarks: &remarks{}, results: r,
	}
	s.splits, s.lists = make([]string, len(s.images)), readLists(ctx, files.Others, s.columns.Encoding)
	if len(s.lists) == 0 {
		s.lists = readLists(ctx, files.Lists, s.columns.Encoding)
	}
	if r != nil {
		r.lists = readLists(ctx, slices.Concat(files.Others, files.Lists), s.columns.Encoding)
		if r.columns, err = s.columnsOf(ctx, files.Others); err != nil {
			return nil, err
		}
	}
	s.findMasks(ctx, files.Masks)
	if err := s.findDrawings(ctx, files.Others); err != nil {
		return nil, err
	}
	return s, ctx.Err()
}

func (s *Set) masked() int { return len(s.masks) + len(s.layers) }

// Labelled reports whether any image has a label, even one that says that nothing is there.
func (s *Set) Labelled() bool { return s.masked()+len(s.drawings) > 0 }

// Task is the task that the labels are most likely meant for, or "" if they show nothing. Outlines suggest masks.
func (s *Set) Task() string {
	outlines, others := s.countShapes()
	switch {
	case s.masked() == 0 && !slices.ContainsFunc(slices.Collect(maps.Values(s.drawings)), func(d *drawing) bool { return !d.empty() }):
		return ""
	case s.masked() >= len(s.drawings), outlines > others:
		return target.Masks
	}
	return target.Boxes
}

// Notes say what was odd so far, such as labels without an image.
func (s *Set) Notes() []string { return s.remarks.notes() }

// Labels are the targets of a set's images.
type Labels struct {
	Format  string   // for people
	Classes []string // of all targets
	Images  []Label  // in the order of Files.Images
	Used    []File   // those of Files.Others that were read
	Notes   []string
	Aliases []classname.Alias
	Findings
}

// Findings are what the targets do not show, for judging whether the files were understood.
type Findings struct {
	Objects       int
	Tiny, Outside Tally    // of these: about a pixel in size, and left out for lying outside their image
	Clipped       Tally    // and those that reach beyond it
	Unnamed       []string // classes that have only a number or a colour
	Overlap       float64  // of masks for single classes: the share of painted pixels that several have
}

// Tally is a number of cases, and where one of them is.
type Tally struct {
	Count   int
	Example string
}

// Label is what is known of one image.
type Label struct {
	Target string // "": it is unlabelled
	Split  string // by its label file; "": none
	Fault  error  // why its label cannot be used

	Predicted bool // it is as pupil predict has written it
}

// ErrOtherTask means that the labels cannot serve the task that was asked for.
var ErrOtherTask = errors.New("use --task")

// Read returns the targets for target.Masks or target.Boxes. The given classes name labels that have only numbers, and otherwise select among them.
func (s *Set) Read(ctx context.Context, task string, given []string) (*Labels, error) {
	out := &Labels{Images: make([]Label, len(s.images)), Classes: given}
	for i, d := range s.drawings {
		out.Images[i].Predicted = d.predicted
	}
	var err error
	switch {
	case !s.Labelled():
	case target.KindOf(task).PerPixel && s.masked() > 0:
		read := s.readMasks
		if len(s.layers) > 0 {
			read = s.readLayers
		}
		if err = read(ctx, out, given); err == nil {
			s.fillUnmasked(ctx, out)
		}
	case len(s.drawings) == 0:
		err = fmt.Errorf("it has masks, but no boxes; %w masks", ErrOtherTask)
	default:
		err = s.readDrawings(ctx, out, task, given)
	}
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return nil, err
	}
	for i, split := range s.splits {
		out.Images[i].Split = split
	}
	out.Tiny, out.Outside, out.Clipped = s.remarks.tally(tiny), s.remarks.tally(outside), s.remarks.tally(clipped)
	out.Used, out.Notes, out.Aliases = s.used, s.remarks.notes(), s.aliases
	return out, cmp.Or(out.mostlyFaulty(), checkClasses(task, out.Classes))
}

// mostlyFaulty returns the first fault if most labels have one, since they are then likely to be misunderstood.
func (l *Labels) mostlyFaulty() (first error) {
	good, bad := 0, 0
	for _, m := range l.Images {
		if m.Fault != nil {
			first, bad = cmp.Or(first, m.Fault), bad+1
		} else if m.Target != "" {
			good++
		}
	}
	switch {
	case bad <= good:
		return nil
	case bad == 1:
		return first
	}
	return fmt.Errorf("the labels of %d of %d images cannot be used; the first: %w", bad, bad+good, first)
}

// maxClasses bounds the classes of boxes.
const maxClasses = 10_000

func checkClasses(task string, classes []string) error {
	most := maxClasses
	if target.KindOf(task).PerPixel {
		most = target.Unknown
	}
	if len(classes) > most {
		return fmt.Errorf("it has %d classes, but %s can have %d; merge some, or choose among them with --classes", len(classes), task, most)
	}
	for _, class := range classes {
		if strings.Contains(class, "/") || storage.ValidateKey(class) != nil {
			return fmt.Errorf("the class %.80q is not a valid folder name, as a class must be; rename it", class)
		}
	}
	return nil
}

// each calls work for the keys of a map of images, in parallel.
func each[V any](ctx context.Context, images map[int]V, work func(i int)) error {
	numbers := slices.Sorted(maps.Keys(images))
	return parallel.ForContext(ctx, len(numbers), threads(), func(k int) { work(numbers[k]) })
}

// threads is how many files are read at a time. A decoded mask may take hundreds of megabytes.
func threads() int { return min(runtime.GOMAXPROCS(0), 8) }

// count is plural.Count with the verb that follows it.
func count(n int, noun, one, more string) string {
	return plural.Count(n, noun) + " " + plural.Word(n, one, more)
}
