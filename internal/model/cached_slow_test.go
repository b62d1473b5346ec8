//go:build slow && !race

package model_test

import (
	"testing"

	"pupil/internal/learn/featurecache"
	"pupil/internal/model"
	"pupil/internal/net/nn"
)

func TestCacheTellsModelsApart(t *testing.T) {
	t.Parallel()
	cache := featurecache.New(t.TempDir(), 1e9)
	streamed(t, costly(t, cache, nil), 1)
	others := map[string]*model.Model{
		"size":       costly(t, cache, func(c *nn.ModelConfig) { c.Size = 184 }),
		"view":       costly(t, cache, func(c *nn.ModelConfig) { c.Resize = 200 }),
		"digest":     costly(t, cache, nil),
		"int8":       costly(t, cache, nil),
		"max pixels": costly(t, cache, nil),
	}
	others["digest"].Digest, others["int8"].Int8, others["max pixels"].MaxPixels = "other", true, 1<<30
	for what, m := range others {
		if _, hits := streamed(t, m, 1); hits[0] {
			t.Errorf("a hit with another %s", what)
		}
	}
}
