package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/internal/kernel/vector"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/drift"
	"pupil/internal/net/nn"
	"pupil/internal/net/novelty"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// Quick is the quick student, the first stage of a cascade. It is the student's own network on an input of half the height and width, and answers the
// images that it is sure of. Its corrected logits estimate the student's, so the student's calibration and priors apply to them too.
type Quick struct {
	Weights, Bias []float32 // These map its pooled features to a correction of its logits. The weights are [classes, features].

	// Its features differ from the student's, so it has a detector and a reference of its own. Each is nil if the student has none.
	Detector *novelty.Detector
	Sites    *drift.Reference

	Threshold float64 // It is sure of an answer that would stand if its logit were this much lower.
	Share     float64 // This part of the held-out images went on to the student.
}

// Quick is nil unless the classifier has a quick student.
func (c *Classifier) Quick() *Quick { return c.quick }

// WithQuick returns the predictor with another quick student, or with nil without any.
func (p *Predictor) WithQuick(q *Quick) *Predictor {
	other := *p
	other.Classifier = new(*p.Classifier)
	other.Classifier.quick = q
	return &other
}

// Correct returns the quick student's logits, given the outputs of the Halved network.
func (q *Quick) Correct(pooled, logits []float32) []float32 {
	logits = slices.Clone(logits)
	for k, v := range (&Head{Classes: make([]string, len(q.Bias)), Width: len(pooled), Weights: q.Weights, Bias: q.Bias}).Logits(pooled) {
		logits[k] += float32(v)
	}
	return logits
}

// Familiar reports whether the quick student may answer an image with these features, if the user's limit of novelty is maxNovelty or, with 0, none.
func (q *Quick) Familiar(pooled []float32, maxNovelty float64) bool {
	return q.Detector == nil || q.Detector.Score(pooled) <= min(1, cmp.Or(maxNovelty, 1))
}

// Glance returns the result that the quick student leaves for an image, given the outputs of the Halved network. The student is to report an overflow.
func (p *Predictor) Glance(half Result) Result {
	r := Result{Glance: half.Pooled}
	if logits := p.Classifier.quick.Correct(half.Pooled, half.Logits); CheckFinite(half.Pooled, logits) == nil && p.trustsQuick(half.Pooled, logits) {
		r.ByQuick, r.Logits = true, logits
	}
	return r
}

// trustsQuick reports whether the quick student's outputs settle an image. With its best logit lowered by the threshold, the image must still have the
// same class, reach the user's least probability, and be no case for a teacher. So only the student ever says "none of these".
func (p *Predictor) trustsQuick(pooled, logits []float32) bool {
	c, lowered := p.Classifier, slices.Clone(logits)
	best := vector.Argmax(Shifted(logits, c.Confidence))
	lowered[best] -= float32(c.quick.Threshold)
	probabilities := c.Probabilities(nil, lowered)
	if vector.Argmax(probabilities) != best || probabilities[best] < p.Options.Threshold || c.cascade != nil && c.cascade.Unsure(lowered) {
		return false
	}
	return c.quick.Familiar(pooled, p.Options.MaxNovelty)
}

// SiteReference is what the SiteFeatures of a set of images are compared with. It is nil if the classifier cannot notice another site.
func (c *Classifier) SiteReference() *drift.Reference {
	if c.quick != nil {
		return c.quick.Sites
	}
	return c.Sites
}

// SiteFeatures are those of the first network, since only that sees every image.
func (c *Classifier) SiteFeatures(r Result) []float32 {
	if c.quick != nil {
		return r.Glance
	}
	return r.Pooled
}

const (
	quickKind    = "pupil quick student"
	quickVersion = "1"
	quickWeights = "correction.weight"
	quickBias    = "correction.bias"
)

// SaveQuick stores the model's quick student in a folder, which is that of its run or of a cascade.
func (m *Model) SaveQuick(ctx context.Context, folder storage.Bucket, q *Quick) error {
	f := &safetensors.File{
		Metadata: map[string]string{"kind": quickKind, "version": quickVersion, "student": m.Digest, "threshold": fmt.Sprint(q.Threshold), "share": fmt.Sprint(q.Share)},
		Tensors: []safetensors.Tensor{
			safetensors.FromFloat32(quickWeights, []int{len(q.Bias), len(q.Weights) / len(q.Bias)}, q.Weights),
			safetensors.FromFloat32(quickBias, []int{len(q.Bias)}, q.Bias),
		},
	}
	if q.Detector != nil {
		q.Detector.Put(f)
	}
	if q.Sites != nil {
		f.Tensors = append(f.Tensors, q.Sites.Tensors()...)
	}
	return safetensors.Put(ctx, folder, cascade.QuickFile, f)
}

// QuickFolder is where the model's quick student lies, if it has one. That is the folder of a run if the run was named and has no best model, so that
// the student's own folder stays one network.
func (m *Model) QuickFolder() storage.Bucket {
	if m.source != nil && m.source.Run != nil {
		return m.source.Run
	}
	return m.Folder
}

// openQuick gives the network's own classifier its quick student. One that was made for other weights or another size counts as missing.
func (m *Model) openQuick(ctx context.Context, c *Classifier) error {
	if !c.Own() || m.source != nil && m.source.File != nn.WeightsFile { // An exported file may lie in any folder.
		return nil
	}
	return m.In(m.QuickFolder()).readStored(ctx, cascade.QuickFile, MaxHeadBytes, "remove it, or "+evalAgain, func(data []byte) error {
		f, err := safetensors.Decode(data)
		if err == nil && f.Metadata["student"] == m.Digest {
			c.quick, err = decodeQuick(f, len(c.Classes), m.Network.Features())
		}
		return err
	})
}

func decodeQuick(f *safetensors.File, classes, width int) (q *Quick, err error) {
	if f.Metadata["kind"] != quickKind || f.Metadata["version"] != quickVersion {
		return nil, fmt.Errorf("it is not version %s of a quick student, which is the one that this release reads", quickVersion)
	}
	number := func(key string, most float64) float64 {
		v, bad := strconv.ParseFloat(f.Metadata[key], 64)
		if bad != nil || !(v >= 0 && v <= most) {
			err = errors.Join(err, fmt.Errorf("its %s is %.40q, which is out of range", key, f.Metadata[key]))
		}
		return v
	}
	tensor := func(name string, shape ...int) []float32 {
		t, _ := f.Lookup(name)
		values, bad := t.Float32()
		if bad != nil || !slices.Equal(t.Shape, shape) || CheckFinite(values) != nil {
			err = errors.Join(err, fmt.Errorf("it has no tensor %s of the shape %v with finite values", name, shape))
		}
		return values
	}
	q = &Quick{Weights: tensor(quickWeights, classes, width), Bias: tensor(quickBias, classes), Threshold: number("threshold", math.MaxFloat32), Share: number("share", 1)}
	if err == nil {
		q.Detector, err = novelty.Get(f, width)
	}
	if err == nil && drift.In(f) {
		q.Sites, err = drift.Get(f, width)
	}
	return q, err
}
