package chaos

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"time"

	"pupil/coordinator/api"
	"pupil/internal/job"
	"pupil/internal/job/card"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// The phases around training: packing before it, and the evaluation after it.

// packedFolder is where a job with a pack section writes, in its run's storage.
const packedFolder = "packed"

// placed returns a job that packs into its own run, so that each run does all the work.
func placed(spec *job.Spec, run string) (_ *job.Spec, err error) {
	if spec.Pack == nil {
		return spec, nil
	}
	own := *spec
	if own.Dataset.Train, err = location.Join(run, packedFolder+"/train"); err != nil {
		return nil, err
	}
	own.Dataset.Test, err = location.Join(run, packedFolder+"/test")
	if own.Dataset.Validation != "" && err == nil {
		own.Dataset.Validation, err = location.Join(run, packedFolder+"/val")
	}
	return &own, err
}

// digestOf hashes the names and contents of a folder of a run.
func digestOf(ctx context.Context, run, folder string) (string, error) {
	b, err := buckets.Open(ctx, run)
	if err != nil {
		return "", err
	}
	objects, err := b.List(ctx, folder+"/")
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for _, o := range objects {
		data, err := storage.ReadSized(ctx, b, o.Key, o.Size)
		if err != nil {
			return "", err
		}
		if name := path.Base(o.Key); name == card.File || name == card.FactsFile { // A card has a measured time, so only its presence counts.
			data = nil
		}
		fmt.Fprintf(sum, "%q %x\n", o.Key, sha256.Sum256(data))
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

// evaluated hashes a student's folder, with all that its evaluation has added.
func evaluated(ctx context.Context, run string) (string, error) {
	b, err := buckets.Open(ctx, run)
	if err == nil {
		_, err = storage.ReadAll(ctx, b, wire.SummaryName, api.MaxBody)
	}
	if err != nil {
		return "", fmt.Errorf("the run was not evaluated: %w", err)
	}
	return digestOf(ctx, run, wire.StudentFolder)
}

// strikeEvaluation kills the worker that begins the evaluation, and the leader.
func (in *injector) strikeEvaluation(ctx context.Context) {
	var worker string
	err := in.site.client.Watch(ctx, func(s *api.Status) error {
		if r := s.Find(runName); r != nil && r.Reason == wire.Evaluating && len(r.Workers) > 0 {
			worker = r.Workers[0].ID
			return errOver
		}
		return nil
	})
	if !errors.Is(err, errOver) {
		return
	}
	for _, whom := range []string{worker, leader} {
		i := in.try(ctx, Fault{Do: Kill, Whom: whom, For: time.Second}, time.Now())
		in.report("during the evaluation: kill " + i.Whom + skipped(i.Skipped))
	}
}
