package model

import (
	"context"
	"fmt"

	"pupil/internal/learn/standin"
	"pupil/internal/zoo/weights"
)

// StandIn returns the record of the teacher whose place the model can take, or nil if there is none.
func (m *Model) StandIn(ctx context.Context) (*standin.Record, error) {
	var r standin.Record
	if m.source != nil && m.source.StandIn != "" && m.Digest == m.base {
		if err := r.Decode([]byte(m.source.StandIn)); err != nil {
			return nil, fmt.Errorf("%s/%s: its metadata %s: %w; export the student again", m.Folder.URL(), m.source.File, weights.StandInMetadata, err)
		}
		return &r, nil
	}
	if m.Config.Provenance == nil { // no run has written the folder, so a file of that name is the user's own
		return nil, nil
	}
	if err := m.readStored(ctx, standin.File, 1<<20, evalAgain, r.Decode); err != nil || r.Student == "" || r.Student != m.Digest {
		return nil, err
	}
	return &r, nil
}

// Replaces returns the model's StandIn if that is for the teacher with a digest, and otherwise nil.
func (m *Model) Replaces(ctx context.Context, teacher string) (*standin.Record, error) {
	if teacher == m.Digest {
		return nil, nil
	}
	r, err := m.StandIn(ctx)
	if r == nil || r.Teacher != teacher {
		return nil, err
	}
	return r, nil
}
