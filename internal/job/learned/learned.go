// Package learned keeps a student's history in its own folder: the images that it and its ancestors have learned, and the settings that it was trained with.
// An ancestor is a student that it started from or was taught by.
package learned

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/data/dataset"
	"pupil/internal/data/grouping"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
)

// File holds a History in a student's folder.
const File = "learned.json"

const (
	version  = 1
	maxBytes = 1 << 31
	// generations bounds the search for the ancestors of a student without a File, since runs can name each other.
	generations = 32
)

// History is what a student has learned. The zero value is that of a network that Pupil has not trained.
type History struct {
	Settings   []string `json:"settings,omitempty"`   // as in wire.Record
	Classes    []string `json:"classes,omitempty"`    // of its own training images
	Renamed    []string `json:"renamed,omitempty"`    // as in its own job: OLD=NEW for each class of its parent that has another name now
	Incomplete bool     `json:"incomplete,omitempty"` // it has also learned images of which there is no record
	Images     Images   `json:"images"`               // as they were packed, the larger files that some were made from, and known copies

	Groups []*grouping.Marks `json:"groups,omitempty"` // of each dataset that it has learned itself
}

type stored struct {
	Version int `json:"version"`
	History
}

// Decode reads the contents of a File.
func Decode(data []byte) (History, error) {
	var s stored
	if err := schema.Decode(data, version, &s); err != nil {
		return History{}, err
	}
	if s.Images == nil {
		return History{}, errors.New("it has no images")
	} else if slices.Contains(s.Groups, nil) {
		return History{}, errors.New("its groups have a null")
	}
	return s.History, nil
}

// Write stores the history in a student's folder.
func (h History) Write(ctx context.Context, folder storage.Bucket) error {
	data, err := json.MarshalIndent(stored{version, h}, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, folder, File, append(data, '\n'))
}

// With returns the history after the student has also learned a dataset, and so the known copies of its images.
func (h History) With(ctx context.Context, d *dataset.Dataset) (History, error) {
	sums, err := d.Known(ctx)
	if err != nil {
		return h, err
	}
	copies, err := d.Copies(ctx)
	h.Images = h.Images.With(NewImages(append(sums, copies...)))
	if err != nil || d.Manifest().Groups == "" {
		return h, err
	}
	groups, err := d.Groups(ctx)
	if marks := grouping.Mark(d.Manifest().Groups, groups); marks != nil {
		h.Groups = append(slices.Clip(h.Groups), marks)
	}
	return h, err
}

// Read returns the history of the network in a folder. That of a student from before there was a File is put together from its run's folder.
func Read(ctx context.Context, folder storage.Bucket) (History, error) {
	return read(ctx, folder, generations)
}

func read(ctx context.Context, folder storage.Bucket, generations int) (History, error) {
	data, err := storage.ReadAll(ctx, folder, File, maxBytes)
	if err == nil {
		h, err := Decode(data)
		if err != nil {
			return h, fmt.Errorf("%s/%s: %w; copy the student again, or remove that file", folder.URL(), File, err)
		}
		return h, nil
	} else if !errors.Is(err, storage.ErrNotFound) {
		return History{}, transient(ctx, err) // a public bucket may deny what it lacks
	}
	p, err := provenanceOf(ctx, folder)
	if p == nil {
		return History{}, err
	}
	run, record, err := RunOf(ctx, folder)
	if record == nil || generations == 0 {
		return History{Incomplete: true}, err
	}
	return recall(ctx, run, record, *p, generations-1)
}

// transient returns an error only if another try may succeed.
func transient(ctx context.Context, err error) error {
	if errors.Is(err, storage.ErrUnavailable) {
		return err
	}
	return context.Cause(ctx)
}

// Open is Read for a model as a job names it. Published weights have no history.
func Open(ctx context.Context, address string) (History, error) {
	return open(ctx, address, generations)
}

func open(ctx context.Context, address string, generations int) (History, error) {
	if address == "" || published(address) {
		return History{}, nil
	}
	m, err := lookup.Locate(ctx, address, weights.Options{})
	if err != nil {
		return History{Incomplete: !errors.Is(err, weights.ErrFormat)}, transient(ctx, err) // a file of features has no history either
	}
	return read(ctx, m.Folder, generations)
}

// Provenance is what a student's config.json says of its training.
type Provenance struct {
	Job, Dataset string // digests
	Refit        string // "": it has not learned its held-out images
	Weights      string `json:"weights_sha256"`
}

// OfJob returns the history of a job's student before any refit. run is the job's storage, and train its dataset.
func OfJob(ctx context.Context, run storage.Bucket, spec *job.Spec, train *dataset.Dataset) (History, error) {
	record, err := wire.ReadRecord(ctx, run)
	if err != nil { // a job can be trained without a coordinator
		if err = transient(ctx, err); err != nil {
			return History{}, err
		}
		record = new(wire.Record)
	}
	record.Spec = spec
	h, err := inherit(ctx, run, record, generations)
	if err != nil {
		return h, err
	}
	h.Classes = train.Manifest().Classes
	return h.With(ctx, train)
}

// OfRun returns the history of a student of a run, such as that of a checkpoint, as far as the run's datasets and models are within reach.
func OfRun(ctx context.Context, run storage.Bucket, p Provenance) (h History) {
	record, err := wire.ReadRecord(ctx, run)
	if err == nil {
		Relocate(ctx, record.Spec, run, p.Dataset)
		h, err = recall(ctx, run, record, p, generations)
	}
	h.Incomplete = h.Incomplete || err != nil
	return h
}

func recall(ctx context.Context, run storage.Bucket, record *wire.Record, p Provenance, generations int) (History, error) {
	h, err := inherit(ctx, run, record, generations)
	if err != nil {
		return h, err
	}
	train, test := Datasets(ctx, record.Spec, p)
	if train != nil {
		h.Classes = train.Manifest().Classes
	}
	all := []*dataset.Dataset{train}
	if p.Refit != "" {
		all = append(all, test)
	}
	for _, d := range all {
		if d != nil {
			h, err = h.With(ctx, d)
		}
		h.Incomplete = h.Incomplete || d == nil || err != nil
		if err = transient(ctx, err); err != nil {
			return h, err
		}
	}
	return h, nil
}

// inherit returns what a run's student has from its ancestors. A history that cannot be read never fails a run, but leaves the new one incomplete.
func inherit(ctx context.Context, run storage.Bucket, record *wire.Record, generations int) (History, error) {
	h, models := History{Renamed: record.Spec.Student.Renamed}, map[string]string{wire.InitFolder: record.Spec.Student.Init}
	if record.Settings != nil {
		h.Settings = slices.Clone(*record.Settings)
	}
	if t := record.Spec.Teacher; t != nil {
		models[wire.TeacherFolder], models[wire.SecondFolder] = t.Model, t.Second.Model
	}
	for folder, address := range models {
		var ancestor History
		var err error
		switch shared := *record.Models.ByFolder()[folder]; {
		case !hubref.Explicit(address):
			ancestor, err = open(ctx, address, generations)
		case shared != "":
			ancestor, err = open(ctx, shared, 0)
		default:
			ancestor, err = read(ctx, storage.Prefix(run, folder), 0)
		}
		if err := transient(ctx, err); err != nil {
			return h, err
		}
		h.Images = h.Images.With(ancestor.Images)
		h.Incomplete = h.Incomplete || (ancestor.Incomplete || err != nil) && !hubref.Explicit(address) && (folder == wire.InitFolder || record.Spec.Student.Replaces)
	}
	return h, nil
}

func openDataset(ctx context.Context, url string) *dataset.Dataset {
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return nil
	}
	d, _ := dataset.Open(ctx, b) // callers say what its loss means
	return d
}
