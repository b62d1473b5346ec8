package local

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/storage"
	"pupil/storage/checkpoint"
	"pupil/storage/safetensors"
)

// ErrUndescribed says that a checkpoint's student does not say what it is. Test for it with errors.Is.
var ErrUndescribed = errors.New("the checkpoint is from an older version, and its student has no config.json")

// Finish evaluates a run that was stopped, or that a cluster has made. summary is that of Run, or what the cluster says of it. The student
// of a run that was stopped is that of its best checkpoint, or of the newest where none was judged.
func Finish(ctx context.Context, c Config, summary *evaluate.Summary) (*evaluate.Summary, error) {
	c.Resume = true
	place, err := open(ctx, c, time.Now())
	if err != nil {
		return nil, err
	}
	if done, err := place.summary(ctx, wire.SummaryName); done != nil || err != nil {
		return done, err
	}
	if err := place.accept(ctx); err != nil {
		return nil, err
	}
	c.Spec = place.spec
	s := *summary
	if s.Outcome != string(cluster.Finished) {
		if s.Steps, err = bestStep(ctx, place.bucket); err != nil {
			return nil, err
		}
		if s.WeightsSHA256, err = ExportStudent(ctx, place.bucket, s.Steps, storage.Prefix(place.bucket, wire.StudentFolder)); err != nil {
			return nil, err
		}
		s.Resume = ""
	}
	e := &execution{config: c, place: place}
	if err := e.evaluate(ctx, &s); err != nil {
		return nil, err
	}
	return &s, place.put(ctx, wire.SummaryName, &s)
}

// bestStep is that of the checkpoint whose student is right most often on held-out images.
func bestStep(ctx context.Context, run storage.Bucket) (int, error) {
	infos, err := checkpoint.List(ctx, run)
	if err != nil {
		return 0, err
	}
	best, most := -1, math.Inf(-1)
	for _, i := range infos { // the newest first
		if i.Manifest == nil || i.Fault != "" {
			continue
		}
		accuracy, judged := i.Manifest.Metrics[job.MetricHeldOut]
		if !judged {
			accuracy = -1
		}
		if accuracy > most {
			best, most = i.Step, accuracy
		}
	}
	if best < 0 {
		return 0, checkpoint.ErrNone
	}
	return best, nil
}

// ExportStudent writes the student of a checkpoint into a folder that can be used, and returns the digest of its weights. A checkpoint of older
// versions does not describe its student: that is ErrUndescribed.
func ExportStudent(ctx context.Context, run storage.Bucket, step int, to storage.Bucket) (weights string, err error) {
	_, parts, err := checkpoint.Load(ctx, run, step)
	if err != nil {
		return "", err
	}
	f := parts["student"]
	if f == nil || f.Metadata[wire.ConfigMetadata] == "" {
		return "", ErrUndescribed
	}
	var made learned.Provenance
	if err := json.Unmarshal([]byte(f.Metadata[wire.ProvenanceMetadata]), &made); err != nil {
		return "", fmt.Errorf("provenance of the student at step %d: %w", step, err)
	}
	sources, err := learned.OriginOfRun(ctx, run, made)
	if err != nil {
		return "", err
	}
	if err := cmp.Or(learned.OfRun(ctx, run, made).Write(ctx, to), sources.Write(ctx, to, nn.WeightsFile)); err != nil {
		return "", err
	}
	if prior := parts["prior"]; prior != nil {
		if err := safetensors.Put(ctx, to, "prior.safetensors", prior); err != nil {
			return "", err
		}
	}
	if err := safetensors.Put(ctx, to, nn.WeightsFile, f); err != nil {
		return "", err
	}
	return made.Weights, storage.WriteAll(ctx, to, "config.json", []byte(f.Metadata[wire.ConfigMetadata]))
}
