package observe

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/location"
)

// keptFiles are the newest files of a journal that stay, besides its first: 1 MB in all.
const keptFiles = 15

// journal is a worker's log of a run. Stores cannot append, so it is cut into small files, of which only the last is written again.
type journal struct {
	worker  string
	began   int64
	files   []*file // the first and the newest
	dropped []int   // files that are still to be deleted
}

type file struct {
	number int
	lines  []byte // only appended to
	stored int    // bytes of them
	tried  bool   // the storage may have it
}

func (j *journal) add(line []byte) {
	n := len(j.files)
	if n == 0 {
		j.files = []*file{{}}
	} else if last := j.files[n-1]; len(last.lines)+len(line) > wire.MaxLogFile {
		j.files = append(j.files, &file{number: last.number + 1})
	}
	if len(j.files) > 1+keptFiles {
		if j.files[1].tried {
			j.dropped = append(j.dropped, j.files[1].number)
		}
		j.files = slices.Delete(j.files, 1, 2)
	}
	last := j.files[len(j.files)-1]
	last.lines = append(last.lines, line...)
}

// unstored returns the oldest file that the storage lacks a part of, or nil.
func (j *journal) unstored() *file {
	for _, f := range j.files {
		if f.stored < len(f.lines) {
			return f
		}
	}
	return nil
}

// writes stores what is new of the logs from time to time, and once more when last is closed.
func (o *Observer) writes(ctx context.Context, last <-chan struct{}) {
	b := &bucketSet{open: o.open}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for more := true; more; {
		select {
		case <-ticker.C:
		case <-last:
			more = false
		}
		o.mu.Lock()
		runs := o.earlier
		if o.earlier = nil; o.current != nil {
			runs = append(runs, o.current)
		}
		o.mu.Unlock()
		for _, r := range runs {
			err := o.write(ctx, b, r)
			if errors.Is(err, storage.ErrNotFound) {
				o.discard(r)
			}
			if err != nil {
				o.base.Debug("could not store the log", "job", r.name, "err", err)
			}
		}
	}
}

// write stores what is new of a run's log, provided that the run is there: it may have been deleted, or be in a folder that this machine does not share.
func (o *Observer) write(ctx context.Context, open *bucketSet, r *run) error {
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	j := &r.log
	o.mu.Lock()
	defer o.mu.Unlock()
	unlocked := func(request func() error) error {
		o.mu.Unlock()
		defer o.mu.Lock()
		return request()
	}
	if j.unstored() == nil {
		return nil
	}
	var b storage.Bucket
	err := unlocked(func() (err error) {
		b, err = open.reach(ctx, r.storage, wire.RecordName)
		return err
	})
	for f, n := j.unstored(), 0; f != nil && err == nil && n <= keptFiles; f, n = j.unstored(), n+1 {
		lines := f.lines
		f.tried = true
		if err = unlocked(func() error { return putInRun(ctx, b, wire.LogKey(j.worker, j.began, f.number), lines) }); err == nil {
			f.stored = len(lines)
		}
	}
	for len(j.dropped) > 0 && err == nil {
		key := wire.LogKey(j.worker, j.began, j.dropped[0])
		if err = unlocked(func() error { return b.Delete(ctx, key) }); err == nil {
			j.dropped = j.dropped[1:]
		}
	}
	return err
}

// putInRun stores a file, and takes it back if the run was deleted meanwhile. A deletion looks for logs once more after it has removed the record, so
// one of the two sides always notices the other.
func putInRun(ctx context.Context, run storage.Bucket, key string, data []byte) error {
	if err := storage.WriteAll(ctx, run, key, data); err != nil {
		return err
	}
	record, err := run.Get(ctx, wire.RecordName, 0, 0)
	if errors.Is(err, storage.ErrNotFound) {
		err = errors.Join(err, run.Delete(ctx, key))
		if folder := location.LocalPath(run.URL()); folder != "" {
			_ = syscall.Rmdir(folder) // The write has made the folder again, or has kept the deletion from removing it. It stays if it has other files.
		}
		return err
	}
	if err != nil {
		return err
	}
	return record.Close()
}

// discard gives up the log of a run that is gone, so that it does not reach a later run of that name.
func (o *Observer) discard(r *run) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if r.active == 0 {
		r.log = journal{worker: o.worker, began: time.Now().UnixMilli()}
	}
}
