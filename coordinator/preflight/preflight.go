package preflight

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/task/tasks"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Findings are sentences that begin with the job's key.
type Findings struct {
	Missing  []string // data that is not there, or cannot be read, from this machine
	Faults   []string // training would fail
	Warnings []string // it would not do what is most likely meant
}

func (f *Findings) fault(format string, args ...any) {
	f.Faults = append(f.Faults, fmt.Sprintf(format, args...))
}

func (f *Findings) warn(format string, args ...any) {
	f.Warnings = append(f.Warnings, fmt.Sprintf(format, args...))
}

// Check looks at the job's data. Without stores only what is on this machine is looked at, and nothing is sent anywhere.
func Check(ctx context.Context, s *job.Spec, stores bool) *Findings {
	f := &Findings{}
	if s.Pack != nil { // its datasets are yet to be made
		return f
	}
	open := func(key, url string) *dataset.Dataset {
		if url == "" || !stores && !location.Local(url) {
			return nil
		}
		d := f.open(ctx, key, url)
		if d == nil {
			return nil
		}
		if err := tasks.CheckDataset(s.Task, d.Manifest()); err != nil {
			f.fault("%s: %v", key, err)
			return nil
		}
		return d
	}
	train, test := open("dataset.train", s.Dataset.Train), open("dataset.test", s.Dataset.Test)
	open("dataset.validation", s.Dataset.Validation)
	if train == nil {
		return f
	}
	m := train.Manifest()
	if m.Count < s.Batch && !tasks.Traits(s.Task).Dense { // whose views of one image differ enough
		f.fault("batch: is %d, but dataset.train has only %s; use %d or fewer", s.Batch, plural.Count(m.Count, "image"), m.Count)
	}
	f.labels(s, m)
	if err := job.CheckHeadSize(m.Count, len(m.Classes)); err != nil && s.FitsHead() {
		f.fault("teacher.head: %v; train on the labels only", err)
	}
	if test != nil {
		f.compare(m.Classes, test.Manifest().Classes)
	}
	f.size(ctx, s, train)
	f.bytes(s, m)
	f.contrast(s, m)
	if len(s.Retime.After) > 0 && f.Faults == nil && (test != nil || s.Dataset.Test == "") {
		f.retime(ctx, s, train, test)
	}
	return f
}

// retime finds a change of length that the workers would refuse.
func (f *Findings) retime(ctx context.Context, s *job.Spec, train, test *dataset.Dataset) {
	order := refit.Order(s, train.Manifest())
	steps, err := s.TotalSteps(order.Count)
	var plan refit.Plan
	if err == nil {
		plan, err = refit.New(ctx, s, train, order, steps, func(context.Context) (*dataset.Dataset, error) { return test, nil })
	}
	if err == nil {
		err = plan.CheckRetime(s, order)
	}
	if err != nil {
		f.fault("%v", err)
	}
}

// contrast finds images that are nearly one colour, in a job that does nothing about it.
func (f *Findings) contrast(s *job.Spec, m dataset.Manifest) {
	const flat = 0.025 // 12 bits of 16 have about 0.015
	if v := s.Views; slices.Max(m.Std) < flat && v.Background == "" && v.Levels == [2]float64{} && v.Student.Normalize == nil {
		f.warn("dataset.train: the images are nearly one colour. Drawings on a transparent background need views.background, and 16-bit images " +
			"views.levels; `pupil views` shows the result, and `pupil init` chooses both")
	}
}

// bytes finds images that take longer to decode than a small network takes to learn from them, as photographs of phones do.
func (f *Findings) bytes(s *job.Spec, m dataset.Manifest) {
	const (
		large = 1e6
		side  = 384 // of networks for up to 224 pixels
	)
	total := 0.0
	for _, shard := range m.Shards {
		total += float64(shard.Size)
	}
	if each := total / float64(max(m.Count, 1)); each > large {
		f.warn("dataset.train: the images average %.1f MB, so decoding will take most of the time; shrink them with `pupil data import --side %d`",
			each/1e6, max(side, 2*s.Student.Size))
	}
}

// open opens a dataset; nil: it cannot be.
func (f *Findings) open(ctx context.Context, key, url string) *dataset.Dataset {
	b, err := buckets.Open(ctx, url)
	if err == nil {
		var d *dataset.Dataset
		if d, err = dataset.Open(ctx, b); err == nil {
			return d
		}
	}
	if errors.Is(err, storage.ErrNotFound) && location.Local(url) {
		place := system.FilePath(strings.TrimPrefix(location.Redact(url), "file://"))
		if _, err := storage.ReadAll(ctx, storage.Prefix(b, splitname.Train), dataset.ManifestKey, 1<<30); err == nil {
			f.fault("%s: %s contains several datasets; use the one in %s/%s", key, place, place, splitname.Train)
			return nil
		}
		if s, err := intake.OpenSource(ctx, url, source.Options{Labels: source.None}); err == nil && len(s.Images) > 0 {
			f.fault("%s: the %s in %s %s not packed; pack them with `pupil data import %s DEST`, and use DEST here",
				key, plural.Count(len(s.Images), "image"), place, plural.Word(len(s.Images), "is", "are"), place)
			return nil
		}
	}
	f.Missing = append(f.Missing, fmt.Sprintf("%s: %v", key, err))
	return nil
}

// labels checks that there are labels for terms that learn from them.
func (f *Findings) labels(s *job.Spec, m dataset.Manifest) {
	i := slices.IndexFunc(s.Loss, func(t job.Term) bool { return t.Name == job.TermCrossEntropy && t.Learns() })
	if i < 0 || !tasks.Traits(m.Task).ByClass { // other tasks check their terms when the job is opened
		return
	}
	switch n := len(m.Classes); {
	case n == 0 && s.Teacher == nil:
		f.fault("dataset.train: has no labels, and there is no teacher to learn from; put the images of each class in a folder named after it and pack them " +
			"again, or set teacher.model")
	case n == 0:
		f.fault("loss.%d: %s requires labels, but dataset.train has none; remove the term", i, job.TermCrossEntropy)
	case n == 1:
		f.warn("dataset.train: has only one class, %q, so a classifier has nothing to learn", m.Classes[0])
	case s.Student.Outputs > 0 && s.Student.Outputs < n:
		f.fault("student.outputs: is %d, but dataset.train has %s; remove it", s.Student.Outputs, plural.Count(n, "class"))
	}
}

// compare names classes that only one of the datasets has.
func (f *Findings) compare(train, test []string) {
	if len(train) == 0 || len(test) == 0 {
		return
	}
	if names := without(test, train); len(names) > 0 {
		f.warn("dataset.test: has classes that are not in dataset.train and can never be predicted: %s", list(names))
	}
	if names := without(train, test); len(names) > 0 {
		f.warn("dataset.test: has no images of %s", list(names))
	}
}

func without(a, b []string) []string {
	b = slices.Sorted(slices.Values(b))
	return slices.DeleteFunc(slices.Clone(a), func(name string) bool {
		_, found := slices.BinarySearch(b, name)
		return found
	})
}

// list names some of many.
func list(names []string) string {
	const most = 10
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// size compares the network's input with the images.
func (f *Findings) size(ctx context.Context, s *job.Spec, d *dataset.Dataset) {
	const (
		sample   = 50 // images
		enlarged = 2  // times, from where on there is nothing to see in the larger image
		reduced  = 6  // times, from where on most is lost
	)
	var sides []int
	for i := range min(sample, d.Count()) {
		_, data, err := d.Sample(ctx, i*d.Count()/min(sample, d.Count()))
		if err != nil {
			f.Missing = append(f.Missing, fmt.Sprintf("dataset.train: %v", err))
			return
		}
		if _, width, height, err := augment.Describe(data); err == nil {
			sides = append(sides, min(width, height))
		}
	}
	if len(sides) == 0 {
		return
	}
	slices.Sort(sides)
	switch side, size := sides[len(sides)/2], s.Student.Size; {
	case size > enlarged*side && s.Student.Init == "": // pretrained weights do better near the size that they were trained at
		f.warn("student.size: is %d, but the images have about %d pixels; at %d, training takes %.0f times as long for no gain. Use about %d, "+
			"and a _cifar architecture for images below 48 pixels", size, side, size,
			float64(size*size)/float64(side*side), max(28, side))
	case size*reduced < side:
		f.warn("student.size: is %d, but the images have about %d pixels; small details will be lost", size, side)
	}
}
