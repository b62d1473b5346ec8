// Package intake makes a dataset.Source of what people have: folders, archives, tar files, tables of labels, packed datasets, and the files of MNIST and
// CIFAR. Package source recognises their layouts. A program that only reads packed datasets, or predicts, needs neither.
package intake

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/data/source"
	"pupil/storage"
)

// OpenSource finds out what is at a path or URL: a folder of images or a zip archive of one, tar files (one, or a folder of them), or files of
// a set such as MNIST, of which the images are named.
func OpenSource(ctx context.Context, place string, o source.Options) (*dataset.Source, error) {
	packed := packedSources{}
	o.Packed = packed.open
	found, err := source.Open(ctx, place, o)
	if err != nil {
		return nil, err
	}
	return packed.convert(found), nil
}

// OpenParts finds the splits and classes at a path or URL, as `pupil init` does. The parts must be closed, all at once.
func OpenParts(ctx context.Context, place string, o source.Options) (parts dataset.Parts, err error) {
	packed := packedSources{}
	o.Packed = packed.open
	found, err := source.OpenParts(ctx, place, o)
	for _, s := range found {
		parts = append(parts, packed.convert(s))
	}
	return parts, err
}

// Place is a path or URL with the options for reading it. It is the task.Place of all commands.
type Place struct {
	Name    string
	Options source.Options
}

// At returns a Place.
func At(name string, o source.Options) Place { return Place{name, o} }

// Task is the one that the user has named, or "".
func (p Place) Task() string { return p.Options.Task }

// Classes are those that the user has named, or nil.
func (p Place) Classes() []string { return p.Options.Classes }

// Labelled finds the images with their labels for a task. "" stands for the user's.
func (p Place) Labelled(ctx context.Context, task string) (dataset.Parts, error) {
	p.Options.Task = cmp.Or(task, p.Options.Task)
	return OpenParts(ctx, p.Name, p.Options)
}

// Images finds the images for a task that reads their labels itself. Only those that are packed for the task have their targets already.
func (p Place) Images(ctx context.Context, task string) (dataset.Parts, error) {
	p.Options.Labels = source.None
	return p.Labelled(ctx, task)
}

// packedSources are the sources that were made of packed datasets.
type packedSources map[*source.Source]*dataset.Dataset

// open is source.Options.Packed.
func (p packedSources) open(ctx context.Context, b storage.Bucket) (*source.Source, error) {
	d, err := dataset.Open(ctx, b)
	if err != nil {
		return nil, err
	}
	listed, err := d.Source(ctx)
	if err != nil {
		return nil, err
	}
	s := &source.Source{Task: listed.Task, Classes: listed.Classes, Groups: listed.Groups}
	for _, m := range listed.Images {
		s.Images = append(s.Images, source.Image{Name: m.Name, Label: m.Label, Target: m.Target, Origin: m.Origin, Stamp: m.Stamp, Group: m.Group, Read: m.Reader()})
	}
	p[s] = d
	return s, nil
}

func (p packedSources) convert(found *source.Source) *dataset.Source {
	images := slices.Grow([]dataset.Image(nil), len(found.Images))
	for _, m := range found.Images {
		image := dataset.Image{Name: m.Name, Label: m.Label, Target: m.Target, Origin: m.Origin, Path: m.Path(), Stamp: m.Stamp, Group: m.Group, Predicted: m.Predicted}
		if m.Run != nil {
			image = image.WithRun(imagesOf(m.Run))
		}
		images = append(images, image.WithContent(m.Read))
	}
	found.Images = nil // found stays in memory until it is closed
	return &dataset.Source{
		Place: found.Place, Classes: found.Classes, Images: images, Refused: found.Refused, Others: found.Others, Notes: found.Notes,
		Task: found.Task, Split: found.Split, Layout: found.Layout, Ordered: found.Ordered, Found: found, Packed: p[found],
		Groups: found.Groups, Aliases: found.Aliases,
	}
}

// imagesOf makes the images of a run as they are needed.
func imagesOf(run *source.Run) iter.Seq[dataset.Image] {
	return func(yield func(dataset.Image) bool) {
		for _, path := range run.Paths {
			if !yield(dataset.Image{Name: path, Origin: run.Origin(path), Path: path}.WithContent(run.Reader(path))) {
				return
			}
		}
	}
}
