package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/drift"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/internal/task/classes"
	"pupil/internal/task/detector"
	"pupil/internal/task/tasks"
	"pupil/storage"
)

// Guess is a class and its probability. Callers name it here, and so need not know the task's package.
type Guess = classes.Guess

// Softmax turns logits into probabilities, in place.
func Softmax(logits []float64) []float64 {
	vector.Softmax(logits)
	return logits
}

// Classifier gives classes and probabilities for an image's outputs: those of a head, of words, or of the network itself.
type Classifier struct {
	Classes []string
	Head    *Head // nil: the classifier is the network's own, or made of words

	// Detector finds images that are unlike the training images; nil: there is none. A head includes its detector; see also Model.OwnDetector.
	Detector *novelty.Detector

	// Sites tells whether a set of images is from another site than the training images; nil: there is no reference.
	Sites *drift.Reference

	// Confidence says how far the answers can be trusted; nil: that was never measured.
	Confidence *confidence.Record

	// Untempered is that of a classifier for tags, boxes or a number, before any temperature; nil: it has none.
	Untempered task.Calibration

	task    task.Task       // nil: classes
	words   *Texts          // if head, words and finder are all nil, the classifier is the network's own
	finder  detector.Finder // of a detector that was given words
	prompts string          // all that its words or its finder were given
	cascade *Cascade        // of the network's own classifier; nil: it answers alone
	quick   *Quick          // likewise

	thresholds task.Calibration   // that its recalls call for, after the temperature; nil: Untempered holds
	points     []confidence.Point // of those recalls
}

// ErrNoClassifier says that a student has neither a head nor names for its own outputs. Test for it with errors.Is.
var ErrNoClassifier = errors.New("the model has no classifier")

// Classifier returns that of a head or, if h is nil, the network's own. It reads nothing from the model's folder; see OpenPredictor.
func (m *Model) Classifier(h *Head) (*Classifier, error) {
	switch {
	case h != nil && m.CheckFeatures() != nil:
		return nil, m.CheckFeatures()
	case h != nil:
		return h.Classifier(), nil
	case m.letterboxes():
		return &Classifier{Classes: m.Config.Classes, task: m.task, Untempered: task.Calibration{detector.TrainedThreshold}}, nil
	case len(m.Config.Classes) > 0 && m.Network.Width(graph.Logits) > 0:
		return &Classifier{Classes: m.Config.Classes, task: m.task}, nil
	}
	advice := "fit one with pupil fit-head"
	if m.Detects() {
		advice = "name the objects to find with --classes"
	} else if m.ReadsText() {
		advice = "name the classes with --classes, or " + advice
	}
	return nil, fmt.Errorf("%w: there is no %s, and %s names no classes; %s", ErrNoClassifier, HeadFile, nn.ConfigFile, advice)
}

// For returns a classifier that reads the head's logits as those of a task, without a calibration or a detector. nil stands for classes.
func (h *Head) For(t task.Task) *Classifier { return &Classifier{Classes: h.Classes, Head: h, task: t} }

// Classifier returns the head with all that was stored beside its weights.
func (h *Head) Classifier() *Classifier {
	return &Classifier{Classes: h.Classes, Detector: h.Detector, task: h.Task, Untempered: h.Calibration, Confidence: h.Confidence, Head: h}
}

// Present returns the classifier in the student's folder: the head, or else the network's own. It returns nil if there is neither.
func (m *Model) Present(ctx context.Context) (*Classifier, error) {
	var h *Head
	if m.Folder != nil {
		var err error
		h, err = LoadHead(ctx, m.Folder, HeadFile, m)
		if err != nil && !errors.Is(err, storage.ErrNotFound) && !errors.Is(err, ErrHead) {
			return nil, err
		}
	}
	c, err := m.Classifier(h)
	if errors.Is(err, ErrNoClassifier) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if err := m.Calibrate(ctx, c); err != nil {
		return nil, err
	}
	return c, m.openCascade(ctx, c)
}

// Own says whether the classifier is the network's own.
func (c *Classifier) Own() bool { return c.Head == nil && c.words == nil && c.finder == nil }

// Knows says whether the classifier can name all of some classes.
func (c *Classifier) Knows(classes []string) bool {
	known := make(map[string]bool, len(c.Classes))
	for _, name := range c.Classes {
		known[name] = true
	}
	return !slices.ContainsFunc(classes, func(name string) bool { return !known[name] })
}

// Rename gives the classes other names, in their order.
func (c *Classifier) Rename(names []string) {
	if c.Classes = names; c.cascade != nil {
		c.cascade.Teacher.Classifier.Rename(names)
	}
}

// Task says what the classifier's outputs mean.
func (c *Classifier) Task() task.Task { return cmp.Or(c.task, tasks.Default) }

// Predict returns the task's prediction for an image, given the network's outputs.
func (c *Classifier) Predict(pooled, logits []float32, o task.Options) task.Prediction {
	return c.Task().Predict(c.outputs(pooled, logits), o)
}

func (c *Classifier) outputs(pooled, logits []float32) task.Outputs {
	return task.Outputs{Names: c.Classes, Logits: c.Logits(pooled, logits), Novelty: c.Novelty(pooled), Calibration: c.Calibration()}
}

// Probabilities are those of the classes.
func (c *Classifier) Probabilities(pooled, logits []float32) []float64 {
	return Softmax(c.Logits(pooled, logits))
}

// Logits are those after the temperature.
func (c *Classifier) Logits(pooled, logits []float32) []float64 {
	z := c.RawLogits(pooled, logits)
	confidence.Divide(z, c.Confidence)
	return z
}

// RawLogits are those before the temperature, with any bias.
func (c *Classifier) RawLogits(pooled, logits []float32) []float64 {
	if c.Head != nil {
		return c.Head.Logits(pooled)
	}
	if c.words != nil {
		return c.words.Logits(pooled)
	}
	z := make([]float64, len(logits))
	for i, v := range logits {
		z[i] = float64(v)
	}
	confidence.Shift(z, c.Confidence)
	return z
}

// TopClass returns a predictor that only names the classifier's most probable class. It skips the novelty detector, which no score depends on.
func (c *Classifier) TopClass() *Predictor {
	return &Predictor{Classifier: &Classifier{Classes: c.Classes, Confidence: c.Confidence, Head: c.Head, words: c.words}}
}

// GuessOf returns the class and the probability in a prediction of topClass.
func GuessOf(p task.Prediction) Guess {
	return p.(classes.Prediction).Classes[0]
}

// Guesses returns the most probable class of each image.
func (c *Classifier) Guesses(f Features) []Guess {
	p, out := c.TopClass(), make([]Guess, len(f.Labels))
	for i := range out {
		out[i] = GuessOf(p.Predict(Result{Pooled: f.Row(i), Logits: f.Logits[i*f.Outputs:][:f.Outputs]}))
	}
	return out
}

// Texts returns the embedded names of a classifier that was made of words, and nil for any other.
func (c *Classifier) Texts() *Texts { return c.words }

// AnyFinder is Finder for a detector that may have classes of its own.
func (c *Classifier) AnyFinder() detector.Finder { return c.finder }
