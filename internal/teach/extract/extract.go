// Package extract is the way from images to features for every command that needs them: init, check, the studio, and both extract commands.
//
// An [Extractor] computes the features of a [feature.Spec] in this process, and [Job] asks a cluster for the same. [Teach] does it for a job's teacher,
// or for the one in some [Options], and fits the head. All of them run [model.Model.Stream], over the user's feature cache.
package extract

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/job"
	"pupil/internal/kernel/transformer"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/graph"
	"pupil/internal/zoo/weights"
)

// Choose returns the spec with which init would run a model on images of a typical shorter side, so that other commands share its features. A model that
// the user has named runs as it is, since the effect of int8 on it is not known.
func Choose(found *weights.Model, named string, side int) feature.Spec {
	s := feature.Spec{Address: cmp.Or(found.Pinned(), named), Whole: true}
	if named == "" {
		s.Int8, s.Size = transformer.QuantizingPays(), feature.InputSize(found.Config.Size, found.Config.Transformer.Patch, side)
	}
	return s
}

// Extractor is a model that is ready to compute the features of a spec.
type Extractor struct {
	*model.Model
	spec feature.Spec
}

// Open loads the model of a spec.
func Open(ctx context.Context, s feature.Spec) (*Extractor, error) {
	m, err := inference.Open(ctx, s.Address)
	if errors.Is(err, model.ErrModel) {
		return nil, usage.Mark(err)
	} else if err != nil {
		return nil, err
	}
	return New(ctx, m, s)
}

// New prepares a model that is open already, and has not been used.
func New(ctx context.Context, m *model.Model, s feature.Spec) (x *Extractor, err error) {
	if s.Size != 0 {
		if err := m.Resize(s.Size); err != nil {
			return nil, usage.Mark(fmt.Errorf("--size: %w", err))
		}
	}
	if err := m.FollowHead(ctx); err != nil {
		return nil, err
	}
	if s.Whole {
		if err := m.Squash(); err != nil {
			return nil, err
		}
	}
	m.Int8 = s.Int8
	m.Cache, err = userCache()
	return &Extractor{m, s}, err
}

func userCache() (*featurecache.Cache, error) {
	cache, err := featurecache.FromEnvironment(os.Getenv)
	if err != nil {
		return nil, usage.Mark(err)
	}
	return cache, nil
}

// Width is the number of an image's features, or 0 if the model lacks the spec's output.
func (x *Extractor) Width() int {
	switch {
	case x.spec.Map:
		rows, columns, channels := x.Network.FeatureMap()
		return rows * columns * channels
	case x.spec.Projected:
		return x.Network.Width(graph.Projection)
	case x.spec.Logits:
		return x.Network.Width(graph.Logits)
	}
	return x.Network.Features()
}

// Of picks the spec's features from a result.
func (x *Extractor) Of(r model.Result) []float32 {
	switch {
	case x.spec.Map:
		return r.Map
	case x.spec.Projected:
		return r.Projection
	case x.spec.Logits:
		return r.Logits
	}
	return r.Pooled
}

// Each computes the features of n images, and visits them in order. It calls read from several goroutines. An image that cannot be decoded is an error.
func (x *Extractor) Each(ctx context.Context, n int, read func(i int) ([]byte, error), visit func(i int, features []float32)) error {
	next := 0
	return x.Stream(ctx, images.FromFunc(n, read), model.StreamConfig{Threads: system.Threads(), Maps: x.spec.Map}, func(r model.Result) error {
		visit(next, x.Of(r))
		next++
		return nil
	})
}

// Job returns the job in which a cluster extracts the pooled features of a spec from a packed dataset, into a store ("": its usual one). With a prompt,
// it also classifies the images by the names of the dataset's classes.
func Job(s feature.Spec, packed, store, prompt string) (*job.Spec, error) {
	type keys = map[string]any
	teacher := keys{"only": true, "model": s.Address, "size": s.Size, "quantized": s.Int8, "store": store}
	if prompt != "" {
		teacher["head"] = keys{"fit": true, "information": 1, "prompt": prompt}
	}
	text, err := json.Marshal(keys{"name": "look", "dataset": keys{"train": packed}, "teacher": teacher, "views": keys{"whole": s.Whole}})
	if err != nil {
		return nil, err
	}
	return job.Decode(text, "the feature extraction job", nil)
}
