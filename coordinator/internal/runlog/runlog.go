// Package runlog reads and merges the logs that a cluster's workers keep in a run's storage.
package runlog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"pupil/coordinator/api"
	"pupil/internal/job/wire"
	"pupil/storage"
)

// maxBytes bounds what one call of Next reads, and with it a coordinator's memory.
const maxBytes = 16 << 20

// Reader returns each record once.
type Reader struct {
	Bucket storage.Bucket // of the run
	Worker string         // "": all

	read map[string]position // by file
}

type position struct {
	bytes int64
	lines int
}

// Next returns the records that were stored since the last call, by their time.
func (r *Reader) Next(ctx context.Context) (records []api.LogRecord, err error) {
	files, err := r.Bucket.List(ctx, wire.LogsFolder+"/"+r.Worker)
	if err != nil {
		return nil, err
	}
	if r.read == nil {
		r.read = map[string]position{}
	}
	files = slices.DeleteFunc(files, func(f storage.Object) bool {
		worker := wire.LogWorker(f.Key)
		return worker == "" || r.Worker != "" && worker != r.Worker || f.Size <= r.read[f.Key].bytes || f.Size > wire.MaxLogFile
	})
	slices.SortStableFunc(files, func(a, b storage.Object) int { return b.Modified.Compare(a.Modified) })
	var total int64
	var perFile [][]api.LogRecord
	for _, f := range files {
		if total += f.Size; total > maxBytes {
			r.read[f.Key] = position{bytes: f.Size}
			continue
		}
		found, err := r.file(ctx, f.Key)
		if err != nil && !errors.Is(err, storage.ErrNotFound) { // else its worker has just dropped it
			return nil, err
		}
		perFile = append(perFile, found)
	}
	if total > maxBytes {
		text := fmt.Sprintf("only the newest %d MB of the logs follow; ask for a single worker to see more", maxBytes>>20)
		records = append(records, api.LogRecord{Time: time.Now().UTC(), Level: "WARN", Message: text, Line: 1})
	}
	return append(records, merge(perFile)...), nil
}

// file returns the new records of a file. It skips lines that are none.
func (r *Reader) file(ctx context.Context, key string) (records []api.LogRecord, err error) {
	data, err := storage.ReadAll(ctx, r.Bucket, key, wire.MaxLogFile)
	if err != nil {
		return nil, err
	}
	n, worker := 0, wire.LogWorker(key)
	for line := range bytes.Lines(data) {
		record := api.LogRecord{Worker: worker, File: key}
		if n++; n <= r.read[key].lines || json.Unmarshal(line, &record.Attributes) != nil {
			continue
		}
		take := func(name string, to any) bool {
			defer delete(record.Attributes, name)
			return json.Unmarshal(record.Attributes[name], to) == nil
		}
		if record.Line = n; take("time", &record.Time) && take("level", &record.Level) && take("msg", &record.Message) {
			records = append(records, record)
		}
	}
	r.read[key] = position{int64(len(data)), n}
	return records, nil
}

// merge orders records by time, but keeps the order within each file even if its worker's clock went back.
func merge(perFile [][]api.LogRecord) []api.LogRecord {
	for _, records := range perFile {
		for i := 1; i < len(records); i++ {
			if records[i].Time.Before(records[i-1].Time) {
				records[i].Time = records[i-1].Time
			}
		}
	}
	all := slices.Concat(perFile...)
	slices.SortStableFunc(all, func(a, b api.LogRecord) int { return a.Time.Compare(b.Time) })
	return all
}
