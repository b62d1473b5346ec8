package pack

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
)

// Finish writes the manifests once all shards are packed, and leaves a report in the run, and a sample if a job is yet to be planned.
func (p *Packer) Finish(ctx context.Context) error {
	size, listed := wire.ShardSize(p.images), p.report.LeftOut
	defer func() { p.report.LeftOut = slices.Clip(listed) }() // for another try
	for _, s := range p.splits {
		refused, err := s.Finish(ctx, 0, (s.end+size-1)/size-s.first/size)
		foreign := s.exists && (errors.Is(err, storage.ErrNotFound) || errors.Is(err, dataset.ErrChanged)) // and so it was not written to
		if err != nil && !foreign {
			return err
		}
		p.leaveOut(refused)
	}
	if p.purpose == "" || p.purpose == job.PackForPlan {
		if err := writeSample(ctx, p.splits[0].to, storage.Prefix(p.run, wire.SampleFolder)); err != nil {
			return err
		}
	}
	data, err := json.MarshalIndent(p.report, "", "  ")
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, p.run, wire.PackedName, data)
}
