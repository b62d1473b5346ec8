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
	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/teach/dryrun"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// surveyedSide is the size in pixels beyond which the survey of a backbone only takes longer.
const surveyedSide = 160

// part says how much of a network a student takes.
type part int

const (
	whole      part = iota // The student takes the network's place, so its outputs stay.
	beforeLast             // The student replaces the last layer.
	backbone               // The student replaces all that follows the pooled features.
)

// Network is a trained network that can be trained further.
type Network struct {
	folded  *trained.Model
	builtIn *builtIn       // It is nil if a cut has to list its layers.
	survey  *shrink.Survey // nil until Measure
	names   map[int]string // by value: what the user's file calls the layers that have filters
}

// Open reads a network. Its error says why the network cannot be a student.
func Open(ctx context.Context, address string) (*Network, error) { return open(ctx, address, whole) }

func open(ctx context.Context, address string, p part) (*Network, error) {
	m, err := trained.Open(ctx, address, weights.Options{})
	if err != nil {
		return nil, err
	}
	m.Notes = nil
	fold, n := m.Backbone, &Network{}
	if p == whole {
		fold = m.Folded
	}
	if n.folded, err = fold(); err != nil {
		return nil, usage.Mark(err)
	}
	n.names = layerNames(m.Network.Graph(), n.folded.Network.Graph())
	n.builtIn, err = asBuiltIn(m, p)
	return n, err
}

// SurveyStart opens and measures a built-in network whose last layer a student will replace.
func SurveyStart(ctx context.Context, address string, d *dataset.Dataset, progress func(done, total int)) (*Network, error) {
	n, err := open(ctx, address, beforeLast)
	if err != nil {
		return nil, err
	}
	return n, n.measureByTask(ctx, d, min(n.folded.Config.Size, surveyedSide), progress)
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

// measureByTask is Measure at some size, for a network that need not keep all its features. If enough of the images have classes, it minds only what tells
// those apart.
func (n *Network) measureByTask(ctx context.Context, d *dataset.Dataset, side int, progress func(done, total int)) error {
	classes, err := d.Labels(ctx)
	if err != nil {
		return err
	}
	if err := n.folded.Resize(side); err != nil {
		return err
	}
	numbers := subset.Where(len(classes), func(i int) bool { return classes[i] >= 0 })
	byClass := len(numbers) >= shrink.Images && len(d.Manifest().Classes) > 1
	if !byClass {
		numbers = subset.All(d.Count())
	}
	images, labels, err := sample(ctx, n.folded, d, numbers)
	if err != nil {
		return err
	} else if !byClass {
		labels = nil
	}
	g := n.bound()
	if n.builtIn != nil {
		if g, err = n.builtIn.boundAt(side); err != nil {
			return err
		}
	}
	n.survey, err = shrink.Measure(ctx, g, images, shrink.Config{Backbone: true, Labels: labels, Progress: progress})
	return err
}

func (n *Network) bound() *graph.Graph {
	if n.builtIn != nil {
		return n.builtIn.bound()
	}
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

// KeepWeights makes the next cuts of a measured network leave at most a share of its weights, or as few as they can.
func (n *Network) KeepWeights(share float64) {
	n.survey.Shed(int((1 - share) * float64(weightsOf(n.bound()))))
}

func weightsOf(g *graph.Graph) (count int) {
	for _, o := range g.Ops {
		count += g.Outline(o).Parameters
	}
	return count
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
	a, err := n.survey.Keep(share)
	if err != nil {
		return dryrun.Student{}, err
	}
	c, err := n.design(a.Sketch())
	return dryrun.Student(c), err
}

// design returns the architecture of a cut.
func (n *Network) design(cut *graph.Graph) (arch.Config, error) {
	if n.builtIn != nil {
		return n.builtIn.design(cut), nil
	}
	c, _, err := arch.List(cut, n.folded.Network.Graph().Interface)
	return c, err
}

// with returns the model of a cut, given the channels that it has kept of each value. A backbone needs none.
func (n *Network) with(cut *graph.Graph, kept [][]int) (*trained.Model, error) {
	if n.builtIn != nil {
		return n.builtIn.with(cut, kept, n.folded.Config)
	}
	return n.folded.WithGraph(cut)
}

// Save cuts the network to at most a share of its multiply-adds, and writes the result as a model's folder.
func (n *Network) Save(ctx context.Context, share float64, to storage.Bucket) error {
	a, err := n.survey.Keep(share)
	if err != nil {
		return err
	}
	g, err := a.Cut(ctx)
	if err != nil {
		return err
	}
	m, err := n.with(g, a.Kept())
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
