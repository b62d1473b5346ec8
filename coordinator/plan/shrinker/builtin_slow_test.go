//go:build slow && !race

package shrinker_test

import (
	"context"
	"math"
	"testing"

	"pupil/coordinator/plan/shrink"
	"pupil/coordinator/plan/shrinker"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

func check(t *testing.T, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

func fruit(t *testing.T, each int) *dataset.Dataset {
	images, classes := t.TempDir(), []string{"apple", "banana", "grape", "lime"}
	teststudent.Pack(t, images, classes, teststudent.Series(0, each, classes...)...)
	d, err := dataset.Open(t.Context(), testbucket.Folder(t, images))
	check(t, err)
	return d
}

// saved returns the folder that a function writes, and its model.
func saved(t *testing.T, save func(context.Context, storage.Bucket) error) (string, *model.Model) {
	t.Helper()
	folder := t.TempDir()
	check(t, save(t.Context(), testbucket.Folder(t, folder)))
	m, err := inference.Open(t.Context(), folder)
	check(t, err)
	return folder, m
}

// network saves a classifier whose norms are not the identity.
func network(t *testing.T, architecture string) (string, *model.Model) {
	m := teststudent.Small(t, architecture, 3)
	for i := range m.State.Buffers {
		m.State.Buffers[i] = 0.9*m.State.Buffers[i] + float32(i%5)/50
	}
	return saved(t, func(ctx context.Context, to storage.Bucket) error {
		return nn.SaveFolder(ctx, to, m.Network, m.State, m.Config, nil)
	})
}

// likeness is 1 for networks with the same features.
func likeness(t *testing.T, a, b *model.Model) float64 {
	image := teststudent.Fruit(t, "plum", 1)
	got, want := teststudent.Features(t, a, image), teststudent.Features(t, b, image)
	return float64(vector.Dot(got, want) / max(vector.Dot(got, got), vector.Dot(want, want)))
}

// TestCutStart: the cut opens as the same architecture, with its norms. With all weights it has the network's features, and with fewer it is that much smaller.
func TestCutStart(t *testing.T) {
	d := fruit(t, 50)
	for _, architecture := range []string{"mobilenet_v3_large", "resnet18"} {
		folder, whole := network(t, architecture)
		n, err := shrinker.SurveyStart(t.Context(), folder, d, nil)
		check(t, err)
		for _, share := range []float64{1, 0.5} {
			n.KeepWeights(share)
			_, cut := saved(t, func(ctx context.Context, to storage.Bucket) error { return n.Save(ctx, 1, to) })
			kept := float64(len(cut.State.Params)) / float64(len(whole.State.Params))
			if cut.Config.Architecture != architecture || len(cut.State.Buffers) == 0 || math.Abs(kept-share) > 0.05 {
				t.Errorf("a cut of %s to %v is a %s with %v of the weights", architecture, share, cut.Config.Architecture, kept)
			}
			if got := likeness(t, cut, whole); share == 1 && !(got > 0.9999) {
				t.Errorf("all weights of %s give other features: %v", architecture, got)
			}
		}
	}
}

// TestCutTeacher: a network of each family keeps its architecture and its classes, also when it is cut a second time. It computes what the cut of its
// folded form does.
func TestCutTeacher(t *testing.T) {
	const share = 0.8
	d := fruit(t, 4)
	cutOf := func(folder string) (string, *model.Model) {
		n, err := shrinker.Open(t.Context(), folder)
		check(t, err)
		_, err = n.Measure(t.Context(), d, nil)
		check(t, err)
		return saved(t, func(ctx context.Context, to storage.Bucket) error { return n.Save(ctx, share, to) })
	}
	for _, architecture := range []string{"plain8", "resnet20", "resnet18", "mobilenet_v2", "mobilenet_v3_small", "mobilenet_v4_conv_small", "efficientnet_lite0"} {
		folder, whole := network(t, architecture)
		for range 2 {
			m, err := trained.Open(t.Context(), folder, weights.Options{})
			check(t, err)
			m, err = m.Folded()
			check(t, err)
			folded, _ := saved(t, func(ctx context.Context, to storage.Bucket) error {
				return nn.SaveFolder(ctx, to, m.Network, m.State, m.Config, nil)
			})
			_, want := cutOf(folded)
			var cut *model.Model
			folder, cut = cutOf(folder)
			kept := float64(shrink.MultiplyAdds(cut.Network.Graph())) / float64(shrink.MultiplyAdds(whole.Network.Graph()))
			if c := cut.Config; c.Architecture != architecture || c.Outputs != whole.Config.Outputs || kept > share || kept < share-0.2 {
				t.Errorf("a cut of %s is a %s with %d outputs and %v of the multiply-adds", architecture, c.Architecture, c.Outputs, kept)
			}
			if got := likeness(t, cut, want); !(got > 0.999) {
				t.Errorf("a cut of %s has other features: %v", architecture, got)
			}
			whole = cut
		}
	}
}

// TestChipHasNoHiddenLayer: a classifier for a chip reads the pooled features, and takes the bytes that were promised.
func TestChipHasNoHiddenLayer(t *testing.T) {
	folder, _ := network(t, "mobilenet_v4_conv_small")
	chip := shrinker.Chip{Flash: 150_000, Logits: []string{"apple", "banana", "grape", "lime"}, Side: 32, Aspect: 1}
	fitted, err := shrinker.Fit(t.Context(), folder, chip, fruit(t, 8), nil)
	check(t, err)
	_, cut := saved(t, fitted.Save)
	c := cut.Config
	c.Outputs, c.Classes = len(chip.Logits), chip.Logits
	flash, _, err := model.Footprint(c)
	check(t, err)
	g, err := arch.New(c.Config)
	check(t, err)
	if read := g.Maker(g.Value(graph.Logits)).In[0]; flash != fitted.Flash || flash > chip.Flash || read != g.Value(graph.Pooled) {
		t.Errorf("it takes %d bytes in place of %d, and its last layer reads %s", flash, fitted.Flash, g.Maker(read).Name)
	}
}
