package purge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/internal/relocate"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// user is a run, with the places that it names.
type user struct {
	name, storage string
	places        []string
	datasets      []string // among the places
	active        bool     // it is not over
	packs         bool     // it only packs images
	recorded      bool     // its storage has its record
	unread        error    // why that is not known
}

// uses reports whether the run names a place in a folder. An upload goes by its name alone, since the storage may have moved.
func (u user) uses(folder string) bool {
	_, upload, shared := relocate.Upload(folder)
	return slices.ContainsFunc(u.places, func(place string) bool {
		_, key, ok := relocate.Upload(place)
		return within(place, folder) || shared && ok && strings.HasPrefix(key+"/", upload+"/")
	})
}

// lost reports whether the run's files may be in a place that is not known. A run that has ended and has no record in root was deleted there.
func (u user) lost(root string) bool { return !u.recorded && (u.active || !within(u.storage, root)) }

// reads reports whether a key of the run's storage is in one of the job's datasets, which the user may have put there under any name.
func (u user) reads(key string) bool {
	url, err := location.Join(u.storage, key)
	return err == nil && slices.ContainsFunc(u.datasets, func(dataset string) bool { return within(url, dataset) && !within(u.storage, dataset) })
}

func within(url, folder string) bool {
	ok, err := location.Within(url, folder)
	return ok && err == nil
}

func same(a, b string) bool { return within(a, b) && within(b, a) }

// users returns all runs but self: those of the state, and those that have a record or a link among the objects of the coordinators' storage.
func users(ctx context.Context, root string, objects []storage.Object, state *cluster.State, self user) (others []user, err error) {
	for i := range state.Runs {
		if r := &state.Runs[i]; r.Run != self.name {
			u, err := read(ctx, root, r.Run, r.Storage, r)
			if err != nil {
				return nil, err
			}
			others = append(others, u)
		}
	}
	entries, err := catalogue.Entries(ctx, root, objects)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		outdated := e.Linked && state.Run(e.Name) != nil
		if outdated || same(e.Storage, self.storage) || slices.ContainsFunc(state.Runs, func(r cluster.Run) bool { return same(r.Storage, e.Storage) }) {
			continue
		}
		u, err := read(ctx, root, e.Name, e.Storage, nil)
		if err != nil {
			return nil, err
		}
		others = append(others, u)
	}
	return others, nil
}

// read describes a run by its record, and by the state if that has it.
func read(ctx context.Context, root, name, url string, r *cluster.Run) (user, error) {
	u := user{name: name, storage: url}
	if r != nil {
		u.active = !r.Phase.Over()
		u.add(r.Spec)
	}
	var data []byte
	b, err := buckets.Open(ctx, url)
	if err == nil {
		data, err = storage.ReadAll(ctx, b, wire.RecordName, api.MaxBody)
	}
	if errors.Is(err, storage.ErrNotFound) {
		return u, nil
	}
	var record *wire.Record
	if err == nil {
		record, err = wire.DecodeRecord(data)
	}
	if err != nil && !u.active && !within(url, root) && ctx.Err() == nil { // a bucket that is gone for good must not block all deletions
		u.unread = err
		return u, nil
	}
	if err != nil {
		return u, fmt.Errorf("find out which files run %s uses: %s in %s: %w; make it readable, or remove it", name, wire.RecordName, location.Redact(url), err)
	}
	if u.recorded = r == nil || record.Digest == r.Digest; u.recorded {
		u.add(record.Spec)
		u.places = append(u.places, record.Models.Teacher, record.Models.Second, record.Models.Init)
	}
	return u, nil
}

func (u *user) add(s *job.Spec) {
	if u.packs = s.Pack != nil && !s.Trains(); s.Pack != nil {
		u.places = append(u.places, s.Pack.Images, s.Pack.Unlabelled, s.Pack.LabelFile(), s.Pack.Faces, wire.ListingFolder(s))
		for _, site := range s.Pack.SiteList() {
			u.places = append(u.places, site.URL)
		}
	}
	u.datasets = append(u.datasets, s.Dataset.Train, s.Dataset.Validation, s.Dataset.Test)
	u.places = append(u.places, s.Dataset.Train, s.Dataset.Validation, s.Dataset.Test, s.Student.Init)
	if t := s.Teacher; t != nil {
		u.places = append(u.places, t.Model, t.Second.Model, t.Kept.Features, t.Store)
	}
}
