package inference

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/data/source"
	"pupil/internal/learn/face"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/task"
)

// Runner puts images through models. It shows the progress, and reports the images that it leaves out.
type Runner struct {
	Console
	Labels Labels
	Faces  FaceChoice
	Search *face.Search // see FindFaces; nil: images are taken as they are

	Batch      int // 0: the model's own
	Threads    int
	MaxPixels  int
	SkipBroken bool
	Int8       bool
	Sign       bool                // see model.StreamConfig
	Cache      *featurecache.Cache // nil: there is none

	Cached int // images that have come from the cache so far
	warned bool
}

// Score is Predictor.Score for a set of images. c says what the answers need besides the predictions.
func (r *Runner) Score(ctx context.Context, p *model.Predictor, set *images.Set, c model.StreamConfig, each func(model.Answer) error) (*model.Scoring, error) {
	return p.Score(model.Results{Classes: set.Classes, Each: func(take func(model.Result) error) error {
		return r.watch(p.Model, set, c, take, func(c model.StreamConfig, take func(model.Result) error) error {
			return p.Results(ctx, set, c).Each(take)
		})
	}}, each)
}

// Stream hands take the features of each image, or what c asks for. It returns how many images were left out.
func (r *Runner) Stream(ctx context.Context, m *model.Model, set *images.Set, c model.StreamConfig, take func(model.Result) error) (skipped int, err error) {
	whole := func(result model.Result) error {
		if result.Broken != nil {
			skipped++
			return nil
		}
		return take(result)
	}
	err = r.watch(m, set, c, whole, func(c model.StreamConfig, take func(model.Result) error) error {
		return m.Stream(ctx, set, c, take)
	})
	return skipped, err
}

// Collect returns the features of a set of images, and how many images were left out.
func (r *Runner) Collect(ctx context.Context, m *model.Model, set *images.Set) (f model.Features, skipped int, err error) {
	f = model.Features{Width: m.Network.Features(), Outputs: m.Config.Outputs}
	skipped, err = r.Stream(ctx, m, set, model.StreamConfig{}, func(result model.Result) error {
		f.Add(result)
		return nil
	})
	if err == nil && len(f.Labels) == 0 && r.Search != nil {
		err = usage.Errorf("no face was found in any image; if the images are aligned faces already, add --faces=false")
	}
	return f, skipped, err
}

// Aside says how to compute images that the user has not named, such as the held-out images of a run.
func (r *Runner) Aside() model.StreamConfig {
	return model.StreamConfig{Batch: r.Batch, Threads: r.Threads, SkipBroken: true}
}

// watch runs a stream with the Runner's settings, and reports on it.
func (r *Runner) watch(m *model.Model, set *images.Set, c model.StreamConfig, take func(model.Result) error,
	stream func(model.StreamConfig, func(model.Result) error) error,
) error {
	m.MaxPixels, m.Int8, m.Cache = r.MaxPixels, r.Int8, r.Cache
	meter, hits := r.Meter("running the model", "images"), 0
	defer meter.Close()
	c.Batch, c.Threads, c.SkipBroken, c.Progress = r.Batch, r.Threads, r.SkipBroken, func(done int) { meter.Set(done, set.Count) }
	c.Faces, c.Sign = r.Search, c.Sign || r.Sign
	var crowded []string
	err := stream(c, func(result model.Result) error {
		if errors.Is(result.Broken, face.ErrNone) {
			meter.Notice(plain.Text("left out: " + result.Name + " has no face"))
			return nil
		}
		if len(result.Faces) > 1 && c.Faces.Largest {
			crowded = append(crowded, result.Name)
		}
		if result.Broken != nil {
			meter.Notice("left out: " + result.Broken.Error())
		} else if result.Cached {
			hits++
		}
		return take(result)
	})
	if len(crowded) > 0 {
		meter.Notice(plain.Text(fmt.Sprintf("note: only the largest face counts in %s with several: %s", plural.Count(len(crowded), "photograph"), task.Some(crowded, 3))))
	}
	r.CountCached(hits, meter.Notice)
	for _, line := range source.Unread(set.Others) {
		meter.Notice(line)
	}
	if errors.Is(err, model.ErrBroken) {
		err = fmt.Errorf("%w; use --broken skip to leave such images out", err)
	}
	return err
}

// CountCached adds cache hits and reports them. It also reports, once, a cache that cannot be written.
func (r *Runner) CountCached(hits int, report func(string)) {
	if r.Cached += hits; hits > 0 {
		report(plural.Count(hits, "image") + " from the feature cache")
	}
	if warning := r.Cache.Warning(); warning != "" && !r.warned {
		r.warned = true
		r.Note(warning)
	}
}
