package carry

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"pupil/internal/job/wire"
	"pupil/storage"
)

// A run with teacher.report tells a planner how a teacher does on a sample of the images, and how fast it is on these workers.

// pacesFolder is in such a run's storage, and has a wire.Pace for each shard.
const pacesFolder = "paces/"

// timeShard stores the features of a shard, and how long they took.
func (l *extraction) timeShard(ctx context.Context, shard int, out *wire.Looked) error {
	if err := l.extractor.Prepare(); err != nil {
		return err
	}
	began, before := time.Now(), out.Computed
	if err := l.extractor.Shard(ctx, shard); err != nil || out.Computed == before {
		return err
	}
	data, _ := json.Marshal(wire.Pace{Images: out.Computed - before, Seconds: time.Since(began).Seconds()}) // it has only numbers
	return storage.WriteAll(ctx, l.job.Run(), fmt.Sprint(pacesFolder, shard, ".json"), data)
}

// report writes the run's results.
func (t *Trainer) report(ctx context.Context, l *extraction) error {
	if t.Reporter == nil {
		return errors.New("teacher.report: this worker cannot write reports")
	}
	objects, err := l.job.Run().List(ctx, pacesFolder)
	if err != nil {
		return err
	}
	var total wire.Pace
	for _, o := range objects {
		var pace wire.Pace
		data, err := storage.ReadAll(ctx, l.job.Run(), o.Key, 1<<10)
		if err != nil {
			return err
		}
		if json.Unmarshal(data, &pace) == nil { // the others are enough
			total.Images, total.Seconds = total.Images+pace.Images, total.Seconds+pace.Seconds
		}
	}
	return t.Reporter.Report(ctx, l.job, l.extractor.Config(), total)
}
