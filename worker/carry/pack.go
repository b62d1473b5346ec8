package carry

import (
	"context"

	"pupil/internal/job/wire"
	"pupil/worker/internal/pack"
)

// packing is a run whose images are listed, from shard to shard.
type packing struct {
	*pack.Packer
	run, place, digest string
}

// tryPack is tryExtract for a job that packs images.
func (t *Trainer) tryPack(ctx context.Context, m wire.LookAt, out *wire.Looked, progress func(wire.Looking)) error {
	if p := t.packing; p == nil || p.run != m.Run || p.place != m.Spec.Dataset.Train || p.digest != m.Spec.Digest() {
		t.closeExtraction()
		bucket, _, err := t.openStorage(ctx, m.Storage, m.Spec)
		if err != nil {
			return err
		}
		if m.Shard != wire.Gather { // which also writes the report
			if out.Done, err = pack.Done(ctx, m.Spec); out.Done || err != nil {
				return err
			}
		}
		packer, err := pack.Open(ctx, m.Spec, bucket, t.Threads)
		if err != nil {
			return err
		}
		t.packing = &packing{packer, m.Run, m.Spec.Dataset.Train, m.Spec.Digest()}
	}
	out.Images, out.Computed, out.Done = t.packing.Images(), 0, m.Shard == wire.Gather
	progress(out.Looking)
	if out.Done {
		return t.packing.Finish(ctx)
	}
	return t.packing.Shard(ctx, m.Shard, func() {
		out.Computed++
		progress(out.Looking)
	})
}
