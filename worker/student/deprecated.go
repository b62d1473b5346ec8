package student

import (
	"context"

	"pupil/internal/featurecache"
	"pupil/internal/task"
	"pupil/worker/setup"
	"pupil/worker/student/images"
)

// TargetsFit is a head for tags or a number, and what is known about it.
//
// Deprecated: Use [Fit].
type TargetsFit struct {
	Head         *Head
	Score        task.Score
	Seen         *int
	Present, New *task.Score
}

// FitTargets fits and calibrates a head on images that all have targets.
//
// Deprecated: Use [Model.Fit] with FitConfig.Task.
func (m *Model) FitTargets(ctx context.Context, t task.Targeted, names []string, f Features, c StreamConfig) (*TargetsFit, error) {
	fit, err := m.Fit(ctx, f, names, FitConfig{Task: t, Threads: c.Threads, Stream: c})
	if err != nil {
		return nil, err
	}
	return &TargetsFit{fit.Head, fit.Score, fit.Seen, fit.Present, fit.New}, nil
}

// Looker is the earlier name of Extractor.
//
// Deprecated: Use [Extractor].
type Looker = Extractor

// NewLooker is the earlier name of NewExtractor.
//
// Deprecated: Use [NewExtractor].
func NewLooker(ctx context.Context, j *setup.Job, threads int, cache *featurecache.Cache) (*Extractor, error) {
	return NewExtractor(ctx, j, threads, cache)
}

// LookConfig is the earlier name of ExtractConfig.
//
// Deprecated: Use [ExtractConfig].
type LookConfig = ExtractConfig

// LookAt is the earlier name of ExtractOthers.
//
// Deprecated: Use [ExtractOthers].
func LookAt(ctx context.Context, j *setup.Job, set *images.Set, c ExtractConfig, take func(sum string, features []float32) error) error {
	return ExtractOthers(ctx, j, set, c, take)
}

// Right counts the guesses that are the names of the images' labels.
//
// Deprecated: Use [Predictor.Score].
func Right(guesses []Guess, f Features, classes []string) (right int) {
	for i, g := range guesses {
		if label := f.Labels[i]; label >= 0 && g.Class == classes[label] {
			right++
		}
	}
	return right
}
