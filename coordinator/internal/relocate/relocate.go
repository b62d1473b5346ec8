// Package relocate copies the coordinators' storage to another place, or finds that someone has, and rewrites the URLs by which runs name their datasets,
// models and features.
package relocate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"pupil/coordinator/internal/owner"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Move has the URLs of the old storage and the new one.
type Move struct{ From, To string }

// URL returns where a place is after the move. One outside the storage stays.
func (m Move) URL(place string) string {
	key, ok := location.Relative(place, m.From)
	if !ok || place == "" || m.From == "" {
		return place
	}
	_, arrived := location.Relative(place, m.To)
	if _, deeper := location.Relative(m.To, m.From); arrived && deeper { // the new storage lies within the old one
		return place
	}
	moved, err := location.Join(m.To, key)
	if err != nil {
		return place
	}
	return moved
}

// Spec returns a copy of a job that finds its inputs after the move. It has the same digest.
func (m Move) Spec(s *job.Spec) *job.Spec {
	moved := *s
	if s.Teacher != nil {
		moved.Teacher = new(*s.Teacher)
	}
	for _, place := range places(&moved) {
		*place = m.URL(*place)
	}
	return &moved
}

// places returns the URLs of a job that are not part of its digest.
func places(s *job.Spec) []*string {
	all := []*string{&s.Dataset.Train, &s.Dataset.Validation, &s.Dataset.Test, &s.Student.Init}
	if t := s.Teacher; t != nil {
		all = append(all, &t.Model, &t.Second.Model, &t.Kept.Features, &t.Store)
	}
	return all
}

// Models returns where the copies of hub models are after the move.
func (m Move) Models(models wire.Models) wire.Models {
	for _, place := range models.ByFolder() {
		*place = m.URL(*place)
	}
	return models
}

// Progress counts what has been copied.
type Progress struct {
	Files, Private int // Private files are left out
	Bytes, Total   int64
}

// Copy copies the files that wanted accepts, and leaves the old ones as they are. After an interruption it continues with those that are missing or have
// changed.
func (m Move) Copy(ctx context.Context, wanted func(key string) bool, report func(Progress)) (p Progress, err error) {
	from, err := buckets.Open(ctx, m.From)
	if err != nil {
		return p, err
	}
	all, err := from.List(ctx, "")
	if err != nil {
		return p, err
	}
	to, present, err := m.destination(ctx)
	if err != nil {
		return p, err
	}
	var objects []storage.Object
	for _, o := range all {
		if o.Key == owner.File { // the new storage gets a mark of its own
			continue
		}
		if !wanted(o.Key) {
			p.Private++
			continue
		}
		if _, ok := present[o.Key]; ok && isRecord(o.Key) {
			if err := sameRun(ctx, from, to, path.Dir(o.Key)); err != nil {
				return p, err
			}
		}
		objects, p.Total = append(objects, o), p.Total+o.Size
	}
	for _, o := range objects {
		switch there, ok := present[o.Key]; {
		case isRecord(o.Key):
			err = rewrite(ctx, from, to, o, m.record)
		case path.Base(o.Key) == wire.SummaryName:
			err = rewrite(ctx, from, to, o, m.summary)
		case !ok || there.Size != o.Size || !there.Modified.After(o.Modified):
			err = copyFile(ctx, from, to, o)
		}
		if err != nil {
			return p, fmt.Errorf("copy %s: %w", o.Key, err)
		}
		p.Files, p.Bytes = p.Files+1, p.Bytes+o.Size
		report(p)
	}
	return p, nil
}

// ErrDestination says that the new storage cannot be listed or written.
var ErrDestination = errors.New("the coordinator cannot use the new storage")

// destination opens the new storage, proves that it takes files, and lists it.
func (m Move) destination(ctx context.Context) (_ storage.Bucket, _ map[string]storage.Object, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("%w: %w", ErrDestination, err)
		}
	}()
	to, err := buckets.Open(ctx, m.To)
	if err != nil {
		return nil, nil, err
	}
	const probe = wire.InputsFolder + "/probe-move"
	if err := storage.WriteAll(ctx, to, probe, nil); err != nil {
		return nil, nil, err
	}
	if err := to.Delete(ctx, probe); err != nil {
		return nil, nil, err
	}
	objects, err := to.List(ctx, "")
	present := make(map[string]storage.Object, len(objects))
	for _, o := range objects {
		present[o.Key] = o
	}
	return to, present, err
}

func isRecord(key string) bool { return strings.HasSuffix(key, "/"+wire.RecordName) }

// sameRun refuses to overwrite a run that has only the name in common.
func sameRun(ctx context.Context, from, to storage.Bucket, run string) error {
	ours, err1 := wire.ReadRecord(ctx, storage.Prefix(from, run))
	theirs, err2 := wire.ReadRecord(ctx, storage.Prefix(to, run))
	if err1 == nil && (err2 != nil || ours.Digest != theirs.Digest || !ours.Created.Equal(theirs.Created)) {
		return errors.Join(fmt.Errorf("%s already has another run called %s; choose an empty prefix", to.URL(), run), err2)
	}
	return nil
}

// rewrite copies a small file through an edit. One that the edit cannot read is copied as it is.
func rewrite(ctx context.Context, from, to storage.Bucket, o storage.Object, edit func([]byte) ([]byte, error)) error {
	data, err := storage.ReadAll(ctx, from, o.Key, o.Size)
	if err != nil {
		return err
	}
	if edited, err := edit(data); err == nil {
		data = edited
	}
	return storage.WriteAll(ctx, to, o.Key, data)
}

func (m Move) record(data []byte) ([]byte, error) {
	r, err := wire.DecodeRecord(data)
	if err != nil {
		return nil, err
	}
	r.Spec, r.Models = m.Spec(r.Spec), m.Models(r.Models)
	data, err = json.MarshalIndent(r, "", "  ")
	return append(data, '\n'), err
}

// summary replaces the URLs of the run and its student, and keeps all other bytes.
func (m Move) summary(data []byte) ([]byte, error) {
	var s struct{ Folder, Student json.RawMessage }
	if err := json.Unmarshal(data, &s); err != nil {
		return nil, err
	}
	for _, quoted := range []json.RawMessage{s.Folder, s.Student} {
		var place string
		if json.Unmarshal(quoted, &place) == nil {
			moved, _ := json.Marshal(m.URL(place)) // a string always has a form
			data = bytes.Replace(data, quoted, moved, 1)
		}
	}
	return data, nil
}

func copyFile(ctx context.Context, from, to storage.Bucket, o storage.Object) error {
	body, err := from.Get(ctx, o.Key, 0, -1)
	if err != nil {
		return err
	}
	defer body.Close()
	return to.Put(ctx, o.Key, body, o.Size)
}
