package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"pupil/augment"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/heif"
	"pupil/internal/data/spelling"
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

	// Load returns the bytes as they are stored. Callers use Read.
	Load func(ctx context.Context) ([]byte, error)
}

// Read returns the encoded bytes, which the caller must not change: of a HEIC or AVIF those of a JPEG or PNG. It may be called from any
// goroutine. bounded.ErrTooLarge, bounded.ErrHead and heif.ErrImage are about this image alone.
func (i Item) Read(ctx context.Context) ([]byte, error) {
	data, err := i.Load(ctx)
	if err != nil {
		return nil, err
	}
	return heif.Convert(ctx, data)
}

// Of is an image that is in memory.
func Of(name string, label int, data []byte) Item {
	return Item{Name: name, Label: label, Load: func(context.Context) ([]byte, error) { return data, nil }}
}

// Set is a list of images.
type Set struct {
	Classes []string // names by label
	Task    string   // of the images' targets; "": they have classes, or no labels
	Count   int      // images; -1: not known before all are read

	// Others are how many files among the images are none, by their ending in lower case: see source.Unread.
	Others map[string]int

	Opened dataset.Parts // in which the images were found; they are closed with the set

	parts []Part
}

// GroupRule returns the rule that has given the images their groups, or "" if they have none or are packed with theirs.
func (s *Set) GroupRule() (rule string) {
	for _, part := range s.Opened {
		rule = cmp.Or(rule, part.Groups)
	}
	return rule
}

// Stdin is the Name of the Part on standard input.
const Stdin = "standard input"

// Part are the images of one argument. Its labels are indices of its own classes.
type Part struct {
	Name    string
	Folder  string // that the images are in, if it is one folder; "": there is none
	Classes []string
	Task    string
	Count   int            // -1: not known
	Others  map[string]int // files among the images that are none, by ending
	All     func(ctx context.Context) iter.Seq2[Item, error]
	Labels  func(ctx context.Context) ([]int, error) // of a whole dataset, where All would read its images; else nil
}

// Add appends a part; a class that several parts have is one class.
func (s *Set) Add(p Part) {
	known := make(map[string]int, len(s.Classes)+len(p.Classes))
	for i, c := range s.Classes {
		known[spelling.Class(c)] = i
	}
	labels := make([]int, len(p.Classes))
	for i, c := range p.Classes {
		label, ok := known[spelling.Class(c)]
		if !ok {
			label = len(s.Classes)
			known[spelling.Class(c)], s.Classes = label, append(s.Classes, c)
		}
		labels[i] = label
	}
	p.All = relabelled(p.All, labels)
	for ending, n := range p.Others {
		if s.Others == nil {
			s.Others = map[string]int{}
		}
		s.Others[ending] += n
	}
	s.parts, s.Task = append(s.parts, p), cmp.Or(s.Task, p.Task)
	if p.Count < 0 || s.Count < 0 {
		s.Count = -1
	} else {
		s.Count += p.Count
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
		places[spelling.Class(c)] = i
	}
	found := make([]int, len(classes))
	for i, c := range classes {
		if at, ok := places[spelling.Class(c)]; ok {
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
		other.parts[i].All = relabelled(other.parts[i].All, labels)
	}
	return other
}

// decided reports whether the images of a part that have no label are meant to have none: it has classes, or is a folder named unlabelled among others.
func (s *Set) decided(p Part) bool {
	return len(p.Classes) > 0 || len(s.parts) > 1 && classname.Unlabelled(p.Folder)
}

// ByFolder returns the set in which the images of each argument without classes take their folder's name as their class. It fails if such an
// argument's images are in several folders.
func (s *Set) ByFolder() (*Set, error) {
	other := &Set{Classes: slices.Clone(s.Classes), Count: s.Count, Others: s.Others, parts: slices.Clone(s.parts), Opened: s.Opened}
	for i, p := range other.parts {
		if s.decided(p) {
			continue
		}
		if p.Folder == "" {
			return nil, fmt.Errorf("%s: its images are not all in one folder", p.Name)
		}
		class := []string{spelling.Class(p.Folder)}
		label := Match(class, other.Classes)[0]
		if label < 0 {
			label, other.Classes = len(other.Classes), append(other.Classes, class...)
		}
		other.parts[i].Classes, other.parts[i].Labels = class, nil
		other.parts[i].All = func(ctx context.Context) iter.Seq2[Item, error] {
			return func(yield func(Item, error) bool) {
				for item, err := range p.All(ctx) {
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

// Folder returns the name of the one folder that the images are in, or "" if there is no such folder.
func (s *Set) Folder() string {
	if len(s.parts) != 1 {
		return ""
	}
	return s.parts[0].Folder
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
			for item, err := range p.All(ctx) {
				if err != nil {
					err = fmt.Errorf("%s: %w", p.Name, err)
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
		if p.Count < 0 || p.Labels != nil || p.Name == Stdin {
			continue
		}
		for item, err := range p.All(ctx) {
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
	s.Add(Part{Name: "memory", Classes: classes, Count: len(items), All: List(items)})
	return s
}

// FromFunc is a set of n unlabelled images, which read returns by their index, from any goroutine.
func FromFunc(n int, read func(i int) ([]byte, error)) *Set {
	items := make([]Item, n)
	for i := range items {
		items[i] = Item{Name: fmt.Sprint("image ", i+1), Label: -1, Load: func(context.Context) ([]byte, error) { return read(i) }}
	}
	return FromItems(nil, items...)
}

// FromSeq is a set of unlabelled images that are made as they are needed, such as the frames of a video.
func FromSeq(each func(ctx context.Context, yield func(Item) bool)) *Set {
	s := &Set{}
	s.Add(Part{Name: "memory", Count: -1, All: func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) { each(ctx, func(item Item) bool { return yield(item, nil) }) }
	}})
	return s
}

// List is a part's images when all are known.
func List(items []Item) func(context.Context) iter.Seq2[Item, error] {
	return Made(slices.Values(items), func(item Item) Item { return item })
}

// Made is List for items that are made as they are needed, from something that takes less memory.
func Made[T any](all iter.Seq[T], item func(T) Item) func(context.Context) iter.Seq2[Item, error] {
	return func(ctx context.Context) iter.Seq2[Item, error] {
		return func(yield func(Item, error) bool) {
			for from := range all {
				if err := ctx.Err(); err != nil {
					yield(Item{}, context.Cause(ctx))
					return
				}
				if !yield(item(from), nil) {
					return
				}
			}
		}
	}
}
