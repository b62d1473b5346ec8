// Package shrinker cuts a network to a share of its work or to a chip's memory, and saves the result as the initial weights of a student.
package shrinker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"pupil/augment"
	"pupil/coordinator/plan/shrink"
	"pupil/internal/base/plain"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// surveyedSide is the size in pixels beyond which the survey of a backbone only takes longer.
const surveyedSide = 160

// Network is a trained network that can be trained further.
type Network struct {
	folded *trained.Model
	survey *shrink.Survey // nil until Measure
	names  map[int]string // by value: what the user's file calls the layers that have filters
}

// Open reads a network. Its error says why the network cannot be a student.
func Open(ctx context.Context, address string) (*Network, error) {
	m, err := trained.Open(ctx, address, weights.Options{})
	if err != nil {
		return nil, err
	}
	m.Notes = nil
	folded, err := m.Folded()
	if err != nil {
		return nil, err
	}
	return &Network{folded: folded, names: layerNames(m.Network.Graph(), folded.Network.Graph())}, nil
}

// layerNames pairs the layers of a network and of its folded form, from the last one back and for as long as their sizes agree.
func layerNames(original, folded *graph.Graph) map[int]string {
	names := map[int]string{}
	for _, output := range []graph.Output{graph.Logits, graph.Pooled} {
		layers := func(g *graph.Graph) []graph.Op {
			return slices.DeleteFunc(g.Prune(g.ValuesOf(output)...).Ops, func(o graph.Op) bool { return !o.Filters() })
		}
		from, to := layers(original), layers(folded)
		for i, j := len(from)-1, len(to)-1; min(i, j) >= 0 && from[i].Weight.Len == to[j].Weight.Len; i, j = i-1, j-1 {
			names[to[j].Out] = plain.Text(from[i].Name)
		}
	}
	return names
}

// Task says what the network's outputs mean; "": classes.
func (n *Network) Task() string { return n.folded.Config.Task }

// Notes say what a student will lack of the network.
func (n *Network) Notes() []string { return n.folded.Notes }

// Measure finds out what the network can spare on a sample of a dataset. It returns the least share of the multiply-adds that a cut can keep. Save reports
// to the same progress function.
func (n *Network) Measure(ctx context.Context, d *dataset.Dataset, progress func(done, total int)) (least float64, err error) {
	images, _, err := sample(ctx, n.folded, d, subset.All(d.Count()))
	if err != nil {
		return 0, err
	}
	if n.survey, err = shrink.Measure(ctx, n.bound(), images, shrink.Config{Progress: progress}); err != nil {
		return 0, err
	}
	return n.survey.Least(), nil
}

func (n *Network) bound() *graph.Graph {
	g := n.folded.Network.Graph().Bind(n.folded.State)
	for i, o := range g.Ops {
		g.Ops[i].Name = cmp.Or(n.names[o.Out], o.Name)
	}
	return g
}

// Uncut names the layers of a measured network whose channels cannot be cut, and says why.
func (n *Network) Uncut() string { return n.survey.Uncut() }

// Limit makes each cut of a measured network fit into so many megabytes, or come as close as it can. It must be called at most once.
func (n *Network) Limit(megabytes float64) error {
	const weightsPerMegabyte = 1e6 / 4
	uncut, err := n.Sketch(1)
	if err != nil {
		return err
	}
	whole, err := uncut.Megabytes()
	n.survey.Shed(int(math.Ceil(max(0, whole-megabytes) * weightsPerMegabyte)))
	return err
}

// sampleByTask is sample for a network that need not keep all its features. It returns labels only if enough of the images have classes.
func sampleByTask(ctx context.Context, network *trained.Model, d *dataset.Dataset) (images []float32, labels []int, err error) {
	classes, err := d.Labels(ctx)
	if err != nil {
		return nil, nil, err
	}
	if labelled := subset.Where(len(classes), func(i int) bool { return classes[i] >= 0 }); len(labelled) >= shrink.Images && len(d.Manifest().Classes) > 1 {
		return sample(ctx, network, d, labelled)
	}
	images, _, err = sample(ctx, network, d, subset.All(d.Count()))
	return images, nil, err
}

// sample returns a network's inputs [images, size, size, channels] for an even sample of some images of a dataset, and their labels.
func sample(ctx context.Context, network *trained.Model, d *dataset.Dataset, numbers []int) (images []float32, labels []int, err error) {
	m, err := model.NewModel(network.Network, network.State, network.Config)
	if err != nil {
		return nil, nil, err
	}
	count, view := min(shrink.Images, len(numbers)), make([]float32, m.View().Len())
	images = make([]float32, 0, count*len(view))
	for i := range count {
		image, data, err := d.Sample(ctx, numbers[i*len(numbers)/count])
		if err != nil {
			return nil, nil, fmt.Errorf("read a sample of the images: %w", err)
		}
		if m.Decode(view, data, augment.Key{}) == nil {
			images, labels = append(images, view...), append(labels, image.Label)
		}
	}
	if len(images) == 0 {
		return nil, nil, errors.New("none of the sampled images can be decoded")
	}
	return images, labels, nil
}

// Sketch returns the layers that a cut to some share would leave. It is far quicker than Save.
func (n *Network) Sketch(share float64) (dryrun.Student, error) {
	g, err := n.survey.Sketch(share)
	if err != nil {
		return dryrun.Student{}, err
	}
	m, err := n.folded.WithGraph(g)
	if err != nil {
		return dryrun.Student{}, err
	}
	return dryrun.Student(m.Config.Config), nil
}

// Save cuts the network to at most a share of its multiply-adds, and writes the result as a model's folder.
func (n *Network) Save(ctx context.Context, share float64, to storage.Bucket) error {
	g, err := n.survey.Cut(ctx, share)
	if err != nil {
		return err
	}
	m, err := n.folded.WithGraph(g)
	if err != nil {
		return err
	}
	return nn.SaveFolder(ctx, to, m.Network, m.State, m.Config, nil)
}

// SameSpace reports whether a network is a teacher itself, or has been trained to take that teacher's place.
func SameSpace(ctx context.Context, network, teacher string) (bool, error) {
	m, err := inference.Open(ctx, network)
	if err != nil {
		return false, err
	}
	t, err := inference.Open(ctx, teacher)
	if err != nil {
		return false, err
	}
	r, err := m.Replaces(ctx, t.Digest)
	return r != nil || m.Digest == t.Digest, err
}
