package model

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"pupil/storage"
)

// The network's own classifier has its calibration, confidence, threshold and novelty detector in files next to the weights. Each file names its
// student by digest, and counts as missing for any other.

// evalAgain is the usual advice about such a file that cannot be read.
const evalAgain = "run pupil eval RUN --write again"

// readStored hands one of these files to decode, unless the file is missing. An error of decode gets the file's name and the advice.
func (m *Model) readStored(ctx context.Context, name string, limit int64, advice string, decode func(data []byte) error) error {
	if m.Folder == nil {
		return nil
	}
	data, err := storage.ReadAll(ctx, m.Folder, name, limit)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	} else if err != nil {
		return err
	}
	if err := decode(data); err != nil {
		return fmt.Errorf("%s/%s: %w; %s", m.Folder.URL(), name, err, advice)
	}
	return nil
}

// WriteStored saves one of these files as JSON.
func (m *Model) WriteStored(ctx context.Context, name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, m.Folder, name, append(data, '\n'))
}
