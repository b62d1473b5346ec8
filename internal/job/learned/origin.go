package learned

import (
	"cmp"
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/diskcache"
	"pupil/storage/npy"
)

// This file passes the sources of a job's networks on to its student. What cannot be found out is called unknown, so an error means that a store has failed.

// OriginOf returns the sources of a model. Those of a student of an earlier release come from its run, if it is still in that folder.
func OriginOf(ctx context.Context, m *model.Model) (origin.Sources, error) {
	return complete(ctx, m.Origin, m.Folder, generations)
}

// OriginOfWeights is OriginOf for weights that have been opened.
func OriginOfWeights(ctx context.Context, m *weights.Model) (origin.Sources, error) {
	sources, err := m.Sources(ctx)
	if err != nil {
		return nil, err
	}
	return complete(ctx, sources, m.Folder, generations)
}

// OriginOfJob returns the sources of a job's student. run is the job's storage.
func OriginOfJob(ctx context.Context, run storage.Bucket, spec *job.Spec) (origin.Sources, error) {
	return ancestry{run, generations}.of(ctx, spec)
}

// OriginOfRun returns the sources of a run's student, such as that of a checkpoint.
func OriginOfRun(ctx context.Context, run storage.Bucket, p Provenance) (origin.Sources, error) {
	record, err := wire.ReadRecord(ctx, run)
	if err != nil {
		return origin.Sources{lost}, transient(ctx, err)
	}
	Relocate(ctx, record.Spec, run, p.Dataset)
	return OriginOfJob(ctx, run, record.Spec)
}

// OriginOfTeacher returns the sources of a job's teacher as a model of its own. Its head has also learned from any second teacher.
func OriginOfTeacher(ctx context.Context, run storage.Bucket, spec *job.Spec) (origin.Sources, error) {
	t := spec.Teacher
	return ancestry{run, generations}.gather(ctx, ancestor{origin.Weights, wire.TeacherFolder, t.Model, t.SHA256}, secondOf(t))
}

// ParentOf returns the SHA-256 of the weights that a job starts from, if these are a student's. Otherwise it returns "".
func ParentOf(ctx context.Context, spec *job.Spec) string {
	if spec.Student.Init == "" || published(spec.Student.Init) {
		return ""
	}
	m, err := lookup.Locate(ctx, spec.Student.Init, weights.Options{})
	if err != nil {
		return ""
	}
	p, _ := provenanceOf(ctx, m.Folder) // A card can do without it.
	return cmp.Or(p, &Provenance{}).Weights
}

// complete adds what a model's own files do not say: its run's networks, and the names and licences of the weights that Pupil knows.
func complete(ctx context.Context, sources origin.Sources, folder storage.Bucket, generations int) (all origin.Sources, err error) {
	if slices.Contains(sources, origin.Unrecorded) && generations > 0 && !hubref.Explicit(folder.URL()) && !recorded(ctx, folder) {
		run, record, err := RunOf(ctx, folder)
		if err == nil && record != nil {
			all, err = ancestry{run, generations - 1}.of(ctx, record.Spec)
			sources = slices.DeleteFunc(slices.Clone(sources), func(s origin.Source) bool { return s == origin.Unrecorded })
		}
		if err != nil {
			return nil, err
		}
	}
	for _, s := range sources {
		if name := pretrained.NameOf(s.SHA256); name != "" && s.Name == origin.Unknown {
			published := pretrained.Source(name)
			if published.Role = s.Role; published.Licence == origin.Unknown {
				published.Licence = s.Licence
			}
			s = published
		} else if licence := stock.LicenceOf(s.Name); licence != "" && s.Licence == origin.Unknown {
			s.Licence = licence
		}
		all = all.With(s)
	}
	return all.With(), nil
}

// recorded reports whether a student's folder has its sources, so that its run knows no more.
func recorded(ctx context.Context, folder storage.Bucket) bool {
	_, err := storage.ReadAll(ctx, folder, origin.File, maxBytes)
	return err == nil
}

// lost stands for the sources of a network that a job names, and that cannot be read.
var lost = origin.Nameless("weights that are no longer there")

// ancestor is a network that a job names.
type ancestor struct {
	role            origin.Role
	folder          string // of its copy in the run's storage
	address, sha256 string
}

func secondOf(t *job.Teacher) ancestor {
	return ancestor{origin.SecondTeacher, wire.SecondFolder, t.Second.Model, t.Second.SHA256}
}

// ancestry finds the sources of a run's networks.
type ancestry struct {
	run         storage.Bucket
	generations int // of earlier runs that may still be searched
}

func (a ancestry) of(ctx context.Context, spec *job.Spec) (origin.Sources, error) {
	ancestors := []ancestor{{origin.Weights, wire.InitFolder, spec.Student.Init, spec.Student.InitSHA256}}
	if t := spec.Teacher; t != nil {
		ancestors = append(ancestors, ancestor{origin.Teacher, wire.TeacherFolder, t.Model, t.SHA256}, secondOf(t))
	}
	return a.gather(ctx, ancestors...)
}

func (a ancestry) gather(ctx context.Context, ancestors ...ancestor) (all origin.Sources, err error) {
	for _, x := range ancestors {
		sources, err := a.sources(ctx, x)
		if err != nil {
			if err := transient(ctx, err); err != nil {
				return nil, err
			}
			sources = origin.Sources{lost}
		}
		if x.role != origin.Weights {
			sources = sources.As(x.role)
		}
		all = all.With(sources...)
	}
	return all, nil
}

// sources returns those of an ancestor. It downloads nothing.
func (a ancestry) sources(ctx context.Context, x ancestor) (origin.Sources, error) {
	switch name := strings.TrimPrefix(x.address, lookup.Scheme); {
	case x.address == "":
		return nil, nil
	case npy.Named(x.address):
		return origin.Sources{origin.Nameless("a file of a network's outputs")}, nil
	case hubref.Explicit(x.address):
		sources, err := a.onHub(ctx, x)
		if err != nil {
			return nil, err
		}
		return complete(ctx, sources, nil, 0)
	case published(x.address):
		return origin.Sources{pretrained.Source(name)}, nil
	}
	return a.inStorage(ctx, x)
}

// onHub asks the run's copy of a model, or else this machine's cache.
func (a ancestry) onHub(ctx context.Context, x ancestor) (origin.Sources, error) {
	copied := storage.Prefix(a.run, x.folder)
	record, err := wire.ReadRecord(ctx, a.run)
	if err == nil && *record.Models.ByFolder()[x.folder] != "" {
		if shared, err := buckets.Open(ctx, *record.Models.ByFolder()[x.folder]); err == nil {
			copied = shared
		}
	}
	sources, unread := weights.SourcesOfCopy(ctx, copied, x.address)
	if err := transient(ctx, errors.Join(err, unread)); sources != nil || err != nil {
		return sources, err
	}
	return origin.Sources{weights.OnHub(x.address, x.sha256, hub.CachedLicence(ctx, x.address))}, nil
}

// inStorage reads the weights only if their folder has no record.
func (a ancestry) inStorage(ctx context.Context, x ancestor) (origin.Sources, error) {
	m, err := lookup.Locate(ctx, x.address, weights.Options{})
	if err == nil && !m.HasSources(ctx) {
		cache, _ := diskcache.FromEnvironment(os.Getenv, nil) // It only saves a download.
		m, err = lookup.Open(ctx, x.address, weights.Options{Bare: true, Cache: cache})
	}
	if err != nil {
		return nil, err
	}
	sources, err := m.Sources(ctx)
	if err == nil {
		sources, err = complete(ctx, sources, m.Folder, a.generations)
	}
	if err != nil || x.role == origin.Weights {
		return sources, err
	}
	p, err := provenanceOf(ctx, m.Folder)
	if p != nil { // A student of random weights would otherwise leave no trace as a teacher.
		sources = sources.With(origin.Source{Name: origin.Unknown, About: "a student of Pupil", SHA256: p.Weights, Licence: origin.Inherited})
	}
	return sources, err
}
