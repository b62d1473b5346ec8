// Package evaluation is what `pupil eval` does: it measures a run's student, or compares networks on the same images.
package evaluation

import (
	"context"
	"io"

	"pupil/internal/base/disk"
	"pupil/internal/base/stamp"
	"pupil/internal/evaluate"
	"pupil/internal/job/setup"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/featurecache"
	"pupil/worker/evaluation/report"
)

// Options say how a run is evaluated.
type Options struct {
	Threads  int
	Cache    *featurecache.Cache // nil: none
	Brief    bool                // measure only what the verdict needs
	Write    bool                // add to the run what its user needs, such as a calibration and the sheet of mistakes
	HTML     string              // file for a page with the score and the worst mistakes; "": none
	Progress func(status string) // may be nil

	MinRecall confidence.Recalls // nil: the student's default
}

// Evaluate measures a run's student on its held-out images.
func Evaluate(ctx context.Context, r *evaluate.Run, o Options) (*evaluate.Report, error) {
	c := evaluate.Config{Threads: o.Threads, Cache: o.Cache, Place: r.Place, Brief: o.Brief, NoKNN: classifies(r.Job), MinRecall: &o.MinRecall}
	if o.Write {
		c.Run = r.Folder
	}
	c.Progress = o.Progress
	if o.HTML != "" {
		c.Mistakes = new([]evaluate.Mistake)
	}
	result, err := evaluate.Evaluate(ctx, r.Job, r.Student(), c)
	if err != nil || o.HTML == "" {
		return result, err
	}
	return result, disk.Write(o.HTML, 0o644, stamp.HTML.Around(func(w io.Writer) error { return report.WriteScores(w, r.Job.Spec.Name, result, *c.Mistakes) }))
}

// classifies reports whether a job's student gives answers of its own. Its user then acts on those, and not on its features.
func classifies(j *setup.Job) bool { return len(j.StudentConfig.Classes) > 0 }
