package stored

import (
	"bytes"
	"context"
	"encoding/gob"
	"iter"

	"pupil/internal/data/dataset"
	"pupil/storage"
)

// WriteTable adds a worker's results to a folder, as a file whose name is its checksum.
func WriteTable[V any](ctx context.Context, folder storage.Bucket, table map[uint64]V) error {
	var file bytes.Buffer
	if err := gob.NewEncoder(&file).Encode(table); err != nil {
		return err
	}
	return storage.WriteAll(ctx, folder, dataset.Sum(file.Bytes()), file.Bytes())
}

// ReadTables yields the results in a folder, until it has read a number of bytes. A table that cannot be read counts as missing.
func ReadTables[V any](ctx context.Context, folder storage.Bucket, room int64) iter.Seq2[uint64, V] {
	return func(yield func(uint64, V) bool) {
		files, _ := folder.List(ctx, "")
		for _, file := range files {
			if room -= file.Size; room < 0 {
				return
			}
			var table map[uint64]V
			data, err := storage.ReadAll(ctx, folder, file.Key, file.Size)
			if err != nil || dataset.Sum(data) != file.Key || gob.NewDecoder(bytes.NewReader(data)).Decode(&table) != nil {
				continue
			}
			for key, result := range table {
				if !yield(key, result) {
					return
				}
			}
		}
	}
}

// Drop deletes the results under a prefix.
func Drop(ctx context.Context, b storage.Bucket, prefix string) error {
	files, err := b.List(ctx, prefix)
	for ; err == nil && len(files) > 0; files = files[1:] {
		err = b.Delete(ctx, files[0].Key)
	}
	return err
}
