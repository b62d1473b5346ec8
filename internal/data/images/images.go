package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"

	"pupil/augment"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/heif"
	"pupil/internal/data/source"
)

// ErrNone says that there are no images where the user looks for some. Test for it with errors.Is.
var ErrNone = errors.New("there are no images")

// Item is one encoded image.
type Item struct {
	Name   string // path, URL, or entry of a dataset or tar file
	Label  int    // an index of Set.Classes; -1 for none
	Target string // see dataset.Sample

	Group     string // as in dataset.Image
	Predicted bool   // as in dataset.Image

	Decoding augment.Decoding // that of the packed dataset in which it lies

	read func(ctx context.Context) ([]byte, error)
}

// Read returns the encoded bytes, which the caller must not change: of a HEIC or AVIF those of a JPEG or PNG. It may be called from any
// goroutine. bounded.ErrTooLarge, bounded.ErrHead and heif.ErrImage are about this image alone.
func (i Item) Read(ctx context.Context) ([]byte, error) {
	data, err := i.read(ctx)
	if err != nil {
		return nil, err
	}
	return heif.Convert(ctx, data)
}

// Of is an image that is in memory.
func Of(name string, label int, data []byte) Item {
	return Item{Name: name, Label: label, read: func(context.Context) ([]byte, error) { return data, nil }}
}

// Set is a list of images.
type Set struct {
	Classes []string // names by label
	Task    string   // of the images' targets; "": they have classes, or no labels
	Count   int      // images; -1: not known before all are read

	// Others are how many files among the images are none, by their ending in lower case: see dataset.Unread.
	Others map[string]int

	parts  []part
	opened dataset.Parts // by OpenLabelled
}

// part are the images of one argument. Its labels are indices of its own classes.
type part struct {
	name    string
	folder  string // that the images are in, if it is one folder; "": there is none
	classes []string
	task    string
	count   int            // -1: not known
	others  map[string]int // files among the images that are none, by ending
	all     func(ctx context.Context) iter.Seq2[Item, error]
	labels  func(ctx context.Context) ([]int, error) // of a whole dataset, where all would read its images; else nil
}

// Open finds the images of arguments: "-" is standard input. What is not there, and an argument without images, is an
// error. Only listings are read, but for standard input.
func Open(ctx context.Context, args []string, stdin io.Reader) (*Set, error) {
	return openEach(args, func(arg string) (part, error) { return open(ctx, arg, stdin) })
}

func openEach(args []string, open func(arg string) (part, error)) (*Set, error) {
	if i := slices.Index(args, "-"); i >= 0 && slices.Contains(args[i+1:], "-") {
		return nil, errors.New("standard input (-) is given twice")
	}
	s := &Set{}
	for _, arg := range expandContainers(args) {
		p, err := open(arg)
		if err != nil {
			return nil, err
		}
		s.add(p)
	}
	if len(s.parts) == 0 {
		return nil, fmt.Errorf("%w: the arguments match none", ErrNone)
	}
	return s, nil
}

// add appends a part; a class that several parts have is one class.
func (s *Set) add(p part) {
	known := make(map[string]int, len(s.Classes)+len(p.classes))
	for i, c := range s.Classes {
		known[source.ClassName(c)] = i
	}
	labels := make([]int, len(p.classes))
	for i, c := range p.classes {
		label, ok := known[source.ClassName(c)]
		if !ok {
			label = len(s.Classes)
			known[source.ClassName(c)], s.Classes = label, append(s.Classes, c)
		}
		labels[i] = label
	}
	p.all = relabelled(p.all, labels)
	for ending, n := range p.others {
		if s.Others == nil {
			s.Others = map[string]int{}
		}
		s.Others[ending] += n
	}
	s.parts, s.Task = append(s.parts, p), cmp.Or(s.Task, p.task)
	if p.count < 0 || s.Count < 0 {
		s.Count = -1
	} else {
		s.Count += p.count
	}
}

// relabelled are images whose label l is labels[l].
func relabelled(all func(context.Context) iter.Seq2[Item, error], labels []int) func(context.Context) iter.Seq2[Item, error] {
	return func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) {
			for item, err := range all(ctx) {
				if item.Label >= 0 && item.Label < len(labels) {
					item.Label = labels[item.Label]
				}
				if !yield(item, err) || err != nil {
					return
				}
			}
		}
	}
}

// Match finds classes among others by their names: the index that each has there, -1 for one that is not there.
func Match(classes, among []string) []int {
	places := make(map[string]int, len(among))
	for i, c := range among {
		places[source.ClassName(c)] = i
	}
	found := make([]int, len(classes))
	for i, c := range classes {
		if at, ok := places[source.ClassName(c)]; ok {
			found[i] = at
		} else {
			found[i] = -1
		}
	}
	return found
}

// As is the set with labels that are indices of other classes, by name; -1 for a class that is not among them.
func (s *Set) As(classes []string) *Set {
	labels := Match(s.Classes, classes)
	other := &Set{Classes: classes, Task: s.Task, Count: s.Count, Others: s.Others, parts: slices.Clone(s.parts)}
	for i := range other.parts {
		other.parts[i].all = relabelled(other.parts[i].all, labels)
	}
	return other
}

// decided reports whether the images of a part that have no label are meant to have none: it has classes, or is a folder named unlabelled among others.
func (s *Set) decided(p part) bool {
	return len(p.classes) > 0 || len(s.parts) > 1 && classname.Unlabelled(p.folder)
}

// ByFolder returns the set in which the images of each argument without classes take their folder's name as their class. It fails if such an
// argument's images are in several folders.
func (s *Set) ByFolder() (*Set, error) {
	other := &Set{Classes: slices.Clone(s.Classes), Count: s.Count, Others: s.Others, parts: slices.Clone(s.parts), opened: s.opened}
	for i, p := range other.parts {
		if s.decided(p) {
			continue
		}
		if p.folder == "" {
			return nil, fmt.Errorf("%s: its images are not all in one folder", p.name)
		}
		class := []string{source.ClassName(p.folder)}
		label := Match(class, other.Classes)[0]
		if label < 0 {
			label, other.Classes = len(other.Classes), append(other.Classes, class...)
		}
		other.parts[i].classes, other.parts[i].labels = class, nil
		other.parts[i].all = func(ctx context.Context) iter.Seq2[Item, error] {
			return func(yield func(Item, error) bool) {
				for item, err := range p.all(ctx) {
					item.Label = label
					if !yield(item, err) {
						return
					}
				}
			}
		}
	}
	return other, nil
}

// Labelled is the set without the images that have no label.
func (s *Set) Labelled() *Set {
	return s.where(func(i Item) bool { return i.Label >= 0 || i.Target != "" })
}

// Without is the set without the images of some names.
func (s *Set) Without(names map[string]bool) *Set {
	return s.where(func(i Item) bool { return !names[i.Name] })
}

// Only is the set of the images of some names.
func (s *Set) Only(names map[string]bool) *Set {
	other := s.where(func(i Item) bool { return names[i.Name] })
	other.Count = len(names)
	return other
}

// MayHaveLabels is false if no image has a label.
func (s *Set) MayHaveLabels() bool { return len(s.Classes) > 0 || s.Task != "" || s.Count < 0 }

// All gives the images in order. An error is the last that it gives. A set with a tar file on standard input can be read once.
func (s *Set) All(ctx context.Context) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		for _, p := range s.parts {
			for item, err := range p.all(ctx) {
				if err != nil {
					err = fmt.Errorf("%s: %w", p.name, err)
				}
				if !yield(item, err) || err != nil {
					return
				}
			}
		}
	}
}

// Listed returns the names of the images that are known without reading any: all but those of streams and packed datasets.
func (s *Set) Listed(ctx context.Context) (names []string) {
	for _, p := range s.parts {
		if p.count < 0 || p.labels != nil || p.name == stdinName {
			continue
		}
		for item, err := range p.all(ctx) {
			if err == nil {
				names = append(names, item.Name)
			}
		}
	}
	return names
}

// FromItems is a set of images that are in memory.
func FromItems(classes []string, items ...Item) *Set {
	s := &Set{}
	s.add(part{name: "memory", classes: classes, count: len(items), all: list(items)})
	return s
}

// FromFunc is a set of n unlabelled images, which read returns by their index, from any goroutine.
func FromFunc(n int, read func(i int) ([]byte, error)) *Set {
	items := make([]Item, n)
	for i := range items {
		items[i] = Item{Name: fmt.Sprint("image ", i+1), Label: -1, read: func(context.Context) ([]byte, error) { return read(i) }}
	}
	return FromItems(nil, items...)
}

// FromSeq is a set of unlabelled images that are made as they are needed, such as the frames of a video.
func FromSeq(each func(ctx context.Context, yield func(Item) bool)) *Set {
	s := &Set{}
	s.add(part{name: "memory", count: -1, all: func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) { each(ctx, func(item Item) bool { return yield(item, nil) }) }
	}})
	return s
}

// list is a part's images when all are known.
func list(items []Item) func(context.Context) iter.Seq2[Item, error] {
	return func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) {
			for _, item := range items {
				if err := ctx.Err(); err != nil {
					yield(Item{}, context.Cause(ctx))
					return
				}
				if !yield(item, nil) {
					return
				}
			}
		}
	}
}
