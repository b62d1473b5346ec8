package model

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/net/arch"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/task"
)

// Explanation is a heat map of where an image speaks for a class or a tag.
type Explanation struct {
	Class   string     `json:"class"`
	Rows    int        `json:"rows"`
	Columns int        `json:"columns"`
	Heat    []float64  `json:"heat"` // row by row, from 0 to 1
	Box     [4]float64 `json:"box"`  // the part of the upright image that the grid covers; see augment.Pipeline.Part
}

// ErrNoHeatMap says that a network cannot explain its answers. Test for it with errors.Is.
var ErrNoHeatMap = errors.New("heat maps are not available for a vision transformer, since each patch depends on the whole image; " +
	"a student trained from it supports them")

// Explainer makes heat maps for a classifier. It is safe for concurrent use.
//
// A class's score is its logit minus the mean of all logits, and a tag's is its logit. Its slope in the pooled features weighs the channels of the last feature map (Selvaraju et al.,
// "Grad-CAM", 2017). A cell's heat is the score that the image would have by that slope if all cells were like it; what is below 0 speaks against
// the class and has no heat. For a linear classifier this is exact: the class activation map of Zhou et al. (2016).
// An image whose score is below 0 is shown as if that were 0, so that the places that speak most for the class still stand out.
type Explainer struct {
	model      *Model
	classifier *Classifier
	folded     *graph.Graph // the network with its weights, and without batch norms
	inferences *sync.Pool   // of *nn.Inference for one image
	class      string       // to explain; "": the answer that was given
}

// Explainer explains the answers of one of the model's classifiers.
func (m *Model) Explainer(c *Classifier) (*Explainer, error) {
	if m.Network.Graph().Fixed != nil {
		return nil, ErrNoHeatMap
	}
	if c.cascade != nil {
		return nil, errors.New("heat maps cannot explain the answers of a cascade's teacher; the student alone, in FOLDER/student, supports them")
	}
	if g := m.Network.Graph(); g.Name == arch.ONNX && !averages(g) {
		return nil, errors.New("heat maps need features that are the mean of the last feature map, which this network's are not; a student trained from it supports them")
	}
	if m.Config.Embedding {
		return nil, errors.New("heat maps need features that are the mean of the last feature map, but this student ends with an embedding")
	}
	if t := c.Task(); !t.Traits().ByClass && !t.Traits().MultiLabel {
		return nil, fmt.Errorf("heat maps show the evidence for a class or a tag, but this model's task is %s", t.Name())
	}
	return &Explainer{model: m, classifier: c, folded: m.Network.Graph().Bind(m.State).Fold(), inferences: new(sync.Pool)}, nil
}

// For returns an Explainer that shows the evidence for a class or a tag, whatever the answer. "" stands for the answer.
func (e *Explainer) For(class string) (*Explainer, error) {
	other := *e
	if other.class = class; class == "" {
		return &other, nil
	}
	return &other, confidence.Recalls{class: 0}.Among(e.classifier.Classes)
}

// subject returns the class to explain: the named one, or else the answer. An image without tags gets the likeliest.
func (e *Explainer) subject(pooled, logits []float32) int {
	c := e.classifier
	if e.class != "" {
		return slices.Index(c.Classes, e.class)
	}
	if given := c.Predict(pooled, logits, task.Options{Top: 1}).(task.Sortable).Labels().Labels; len(given) > 0 {
		return slices.Index(c.Classes, given[0].Name)
	}
	return vector.Argmax(c.Logits(pooled, logits))
}

// averages reports whether a network's features are the mean of its feature map, and only linear layers lead from them to its logits.
func averages(g *graph.Graph) bool {
	pooled := g.Value(graph.Pooled)
	for v := g.Value(graph.Logits); v >= 0 && v != pooled; v = g.Maker(v).In[0] {
		if g.Maker(v).Type != graph.Linear {
			return false
		}
	}
	o := g.Maker(pooled)
	return o.Type == graph.Mean && (o.In[0] == g.Value(graph.FeatureMap) || pooled == g.Value(graph.FeatureMap))
}

// Explain is the heat map of an encoded image.
func (e *Explainer) Explain(data []byte) (*Explanation, error) {
	view := make([]float32, e.model.view.Len())
	img, _, err := e.model.decode(view, data, augment.Key{}, augment.Interpolated)
	if err != nil {
		return nil, err
	}
	return e.explain(img, view)
}

// illustrate gives a result its Explanation and Overlay. A nil Explainer does nothing.
func (e *Explainer) illustrate(to *Result, img *augment.Image, view []float32) (err error) {
	if e == nil {
		return nil
	}
	if to.Explanation, err = e.explain(img, view); err != nil {
		return err
	}
	var file bytes.Buffer
	err = sheet.WriteHeat(&file, img, to.Explanation.Heat, to.Explanation.Columns, to.Explanation.Box)
	to.Overlay = file.Bytes()
	return err
}

func (e *Explainer) explain(img *augment.Image, view []float32) (*Explanation, error) {
	inference, err := e.inference()
	if err != nil {
		return nil, err
	}
	defer e.inferences.Put(inference)
	pooled, logits, err := inference.Run(view)
	if err != nil {
		return nil, err
	}
	if err := (&Result{Name: "the heat map", Pooled: pooled, Logits: logits}).check(); err != nil {
		return nil, err
	}
	class, classes := e.subject(pooled, logits), len(e.classifier.RawLogits(pooled, logits))
	contrast := slices.Repeat([]float32{-1 / float32(classes)}, classes)
	if e.classifier.Task().Traits().MultiLabel { // the labels do not compete
		clear(contrast)
	}
	contrast[class]++
	score, slope := e.linearise(pooled, logits, contrast)

	x := &Explanation{Class: e.classifier.Classes[class], Box: e.model.view.Part(img, augment.Key{})}
	x.Rows, x.Columns, _ = e.model.Network.FeatureMap()
	rest := max(0, score) - vector.Dot(slope, pooled)
	for cell := range slices.Chunk(inference.Output(graph.FeatureMap), len(pooled)) {
		x.Heat = append(x.Heat, max(0, vector.Dot(slope, cell)+rest))
	}
	if most := slices.Max(x.Heat); most > 0 {
		for i, heat := range x.Heat {
			x.Heat[i] = math.Round(1000*heat/most) / 1000
		}
	}
	return x, nil
}

func (e *Explainer) inference() (*nn.Inference, error) {
	if inference, ok := e.inferences.Get().(*nn.Inference); ok {
		return inference, nil
	}
	frozen, err := e.model.frozen()
	if err != nil {
		return nil, err
	}
	return frozen.NewInference(nn.InferenceConfig{Batch: 1, Also: []graph.Output{graph.FeatureMap}})
}

// linearise returns a weighted sum of the classifier's logits, and its gradient in the pooled features.
func (e *Explainer) linearise(pooled, logits, weights []float32) (score float64, slope []float32) {
	h := e.classifier.Head
	if h == nil {
		_, back := e.through(e.folded.Value(graph.Logits), pooled)
		return vector.Dot(weights, logits), back(weights)
	}
	slope = make([]float32, h.Width)
	for class, weight := range weights {
		for j, w := range h.Weights[class*h.Width:][:h.Width] {
			slope[j] += float32(weight * w)
		}
	}
	return vector.Dot(slope, pooled) + vector.Dot(weights, h.Bias), slope
}

// through computes a value of the network's own classifier, which is a chain of linear layers. back turns a gradient in that value into one in the
// pooled features.
func (e *Explainer) through(value int, pooled []float32) (y []float32, back func(dy []float32) []float32) {
	if value == e.folded.Value(graph.Pooled) {
		return pooled, func(dy []float32) []float32 { return dy }
	}
	o := e.folded.Maker(value)
	x, before := e.through(o.In[0], pooled)
	weights, sums := o.Weight.Data, slices.Clone(o.Bias.Data)
	for i, v := range x {
		for k, w := range weights[i*len(sums):][:len(sums)] {
			sums[k] += float32(v * w)
		}
	}
	act, y := backend.Activations[o.Act], make([]float32, len(sums))
	kernel.ActForward(act, sums, y)
	return y, func(dy []float32) []float32 {
		dsums, dx := make([]float32, len(sums)), make([]float32, len(x))
		kernel.ActBackward(act, sums, dy, dsums)
		for i := range dx {
			dx[i] = float32(vector.Dot(weights[i*len(sums):][:len(sums)], dsums))
		}
		return before(dx)
	}
}
