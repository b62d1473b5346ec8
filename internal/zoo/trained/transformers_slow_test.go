//go:build slow

package trained_test

import (
	"maps"
	"slices"
	"testing"

	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// Whatever shapes a file has, it is refused or computes; nothing panics.
func TestTransformersWithAnyShapes(t *testing.T) {
	for _, name := range []string{"dinov3-gated", "vit_base_patch16_siglip_224"} {
		m := testmodel.All(t)[name]
		for i, tensor := range slices.Sorted(maps.Keys(m.Shapes)) {
			changed := testmodel.Model{Files: m.Files, Shapes: maps.Clone(m.Shapes)}
			changed.Shapes[tensor] = [][]int{{}, {0}, {1, 1, 24}, {3, 0, 2, 2}, {24, 24}}[i%5]
			if m, err := trained.Open(t.Context(), changed.Write(t), weights.Options{}); err == nil && len(pooled(t, m)) != 48 {
				t.Errorf("%s with %s %v has other features", name, tensor, changed.Shapes[tensor])
			}
		}
	}
}
