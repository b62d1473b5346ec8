package model

import (
	"cmp"
	"context"
	"errors"

	"pupil/internal/base/schema"
	"pupil/internal/learn/confidence"
)

// ConfidenceFile is in a student's folder, and has the bias, the temperature, the priors and the held-out answers of its own classifier. The other files there do not depend
// on it, so builds that ignore it stay consistent.
const ConfidenceFile = "confidence.json"

const (
	confidenceVersion = 1
	calibrateAgain    = "remove it, and run pupil eval RUN --write or pupil calibrate"
)

type storedConfidence struct {
	Version int    `json:"version"`
	Student string `json:"student"`           // digest
	Weights string `json:"weights,omitempty"` // the digest at the student's own size, if that is another
	confidence.Record
}

// OwnConfidence reads the record of the network's own classifier; nil: there is none for this student. At another size, only its bias, priors and recalls hold.
func (m *Model) OwnConfidence(ctx context.Context) (*confidence.Record, error) {
	if f, head := m.attached(); f != nil && !head && m.Digest == m.base {
		return confidence.Get(f.Metadata)
	}
	var stored storedConfidence
	err := m.readStored(ctx, ConfidenceFile, 64<<20, calibrateAgain, func(data []byte) error {
		return errors.Join(schema.Decode(data, confidenceVersion, &stored), stored.Check())
	})
	switch {
	case err != nil || stored.Student == "":
	case stored.Student == m.Digest:
		return &stored.Record, nil
	case (stored.Priors != nil || stored.MinRecall != nil) && cmp.Or(stored.Weights, stored.Student) == m.base:
		return stored.Unmeasured(), nil
	}
	return nil, err
}

// SaveConfidence stores the record of the network's own classifier.
func (m *Model) SaveConfidence(ctx context.Context, r *confidence.Record) error {
	stored := storedConfidence{Version: confidenceVersion, Student: m.Digest, Record: *r}
	if m.base != m.Digest {
		stored.Weights = m.base
	}
	return m.WriteStored(ctx, ConfidenceFile, stored)
}
