package model

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"pupil/internal/data/grouping"
	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/net/graph"
	"pupil/internal/net/novelty"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// HeadFile is the name of a head next to its student.
const HeadFile = "head.safetensors"

// Head is a fully connected classifier: a softmax of logits = features W^T + b. It is fitted to the pooled features of one
// student, and works with no other.
type Head struct {
	Classes []string
	Width   int       // of the features
	Weights []float32 // [len(Classes), Width]
	Bias    []float32 // [len(Classes)]
	Student string    // digest of the model that it belongs to; "" is that of the network's own classifier

	Detector  *novelty.Detector // of images of something else; nil: there is none
	Threshold *Threshold        // nil: there is none
	Fitted    Known             // the images that it was fitted to; nil: not known
	Groups    *grouping.Marks   // of those images; nil: they have none
	Digest    string            // SHA-256 of its file; "": it was not loaded from one
	Validated *float64          // accuracy by cross-validation of the images that it was fitted to; nil: not known
	Faces     bool              // the images that it was fitted to were aligned faces

	Task        task.Targeted // nil: classes. Else Classes name the logits, which have no softmax
	Calibration task.Calibration
	Confidence  *confidence.Record // Its temperature is already in the weights.
}

// ErrHead says that a head cannot be used. Test for it with errors.Is.
var ErrHead = errors.New("the head cannot be used")

// FitHead fits a head by FitProbe to the features of images with labels, indices of classes. A class without images is
// left out of the head.
func FitHead(m *Model, train Features, classes []string, c ProbeConfig, threads int) (*Head, *LinearProbe, error) {
	p, err := FitProbe(train, c, threads)
	if err != nil {
		return nil, nil, err
	}
	h, err := p.Head(m, train, classes)
	return h, p, err
}

// Head restates a probe that was fitted to some images for features that are not standardised.
func (p *LinearProbe) Head(m *Model, train Features, classes []string) (*Head, error) {
	if len(p.Classes) < 2 {
		return nil, fmt.Errorf("all images are of the class %q; a head needs two or more", classes[p.Classes[0]])
	}
	h := &Head{Width: train.Width, Student: m.Digest}
	if len(train.Sums) > 0 {
		h.Fitted = NewKnown(train.Sums)
	}
	for i, label := range p.Classes {
		h.Classes = append(h.Classes, classes[label])
		w, b := p.unscaled(i)
		h.Weights = append(h.Weights, vector.Convert[float32](w)...)
		h.Bias = append(h.Bias, float32(b))
	}
	return h, h.Check()
}

// unscaled are the weights and the intercept of class i for features that are not standardised.
func (p *LinearProbe) unscaled(i int) (weights []float64, intercept float64) {
	width := len(p.scale.mean)
	weights, intercept = slices.Clone(p.Weights[i*width:][:width]), p.Intercepts[i]
	for j := range weights {
		weights[j] *= p.scale.scale[j]
		intercept -= float64(weights[j] * p.scale.mean[j])
	}
	return weights, intercept
}

// check refuses a head with inconsistent sizes, repeated names or values that are not finite.
// Binned reports whether the head's logits are ranges of a number, which each fit chooses afresh.
func (h *Head) Binned() bool {
	_, is := h.Task.(task.Binned)
	return is
}

// Check refuses a head whose parts do not fit together.
func (h *Head) Check() error {
	k := len(h.Classes)
	if k < 1 || k < 2 && h.Task == nil && h.Detector == nil || len(h.Bias) != k || h.Width < 1 || len(h.Weights) != k*h.Width {
		return fmt.Errorf("%w: it has %d classes, %d weights of %d features and %d biases", ErrHead, k, len(h.Weights), h.Width,
			len(h.Bias))
	}
	if err := h.Confidence.Fits(k); err != nil {
		return fmt.Errorf("%w: %w", ErrHead, err)
	}
	names := slices.Sorted(slices.Values(h.Classes))
	if len(slices.Compact(names)) < k {
		return fmt.Errorf("%w: a class name appears twice", ErrHead)
	}
	for _, v := range slices.Concat(h.Weights, h.Bias) {
		if math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			return fmt.Errorf("%w: it has the value %v", ErrHead, v)
		}
	}
	return nil
}

// Logits are those of the classes for an image's pooled features.
func (h *Head) Logits(pooled []float32) []float64 {
	logits := make([]float64, len(h.Classes))
	for c := range logits {
		sum := float64(h.Bias[c])
		for j, w := range h.Weights[c*h.Width:][:h.Width] {
			sum += float64(w) * float64(pooled[j])
		}
		logits[c] = sum
	}
	return logits
}

const (
	headKind     = "pupil head"
	targetedKind = "pupil targeted head" // Builds that know only classes refuse this kind.
	facesKey     = "head.faces"
	fittedTensor = "fitted"
	MaxHeadBytes = 1 << 30 // A larger file of a head is refused.
)

// Save writes the head as a safetensors file.
func (h *Head) Save(ctx context.Context, b storage.Bucket, key string) error {
	if err := h.Check(); err != nil {
		return err
	}
	names, err := json.Marshal(h.Classes)
	if err != nil {
		return err
	}
	metadata := map[string]string{"kind": headKind, "student": h.Student, "classes": string(names)}
	if h.Task != nil {
		metadata = map[string]string{"kind": targetedKind, "student": h.Student}
		if err := task.Describe(metadata, h.Task, h.Classes, h.Calibration); err != nil {
			return err
		}
	}
	h.Confidence.Put(metadata)
	if h.Faces {
		metadata[facesKey] = "true"
	}
	if h.Validated != nil {
		metadata["validated"] = strconv.FormatFloat(*h.Validated, 'g', -1, 64)
	}
	if h.Threshold != nil {
		text, err := json.Marshal(h.Threshold)
		if err != nil {
			return err
		}
		metadata["threshold"] = string(text)
	}
	if h.Groups != nil {
		text, _ := json.Marshal(h.Groups) // strings and integers cannot fail
		metadata["groups"] = string(text)
	}
	tensors := []safetensors.Tensor{
		safetensors.FromFloat32("weight", []int{len(h.Classes), h.Width}, h.Weights),
		safetensors.FromFloat32("bias", []int{len(h.Classes)}, h.Bias),
	}
	if len(h.Fitted) > 0 {
		fitted, err := h.Fitted.tensor(fittedTensor)
		if err != nil {
			return err
		}
		tensors = append(tensors, fitted)
	}
	f := &safetensors.File{Metadata: metadata, Tensors: tensors}
	if h.Detector != nil {
		h.Detector.Put(f)
	}
	return safetensors.Put(ctx, b, key, f)
}

// LoadHead reads a head and checks that it belongs to the model; see Model.Match. A missing file gives storage.ErrNotFound.
// A head inside an exported model stands in for the one next to it.
func LoadHead(ctx context.Context, b storage.Bucket, key string, m *Model) (*Head, error) {
	h, err := readHead(ctx, b, key, m)
	missing := errors.Is(err, storage.ErrNotFound) || errors.Is(err, ErrHead)
	if f, has := m.attached(); has && missing && key == HeadFile && b.URL() == m.Folder.URL() {
		return m.attachedHead(f)
	}
	return h, err
}

func readHead(ctx context.Context, b storage.Bucket, key string, m *Model) (*Head, error) {
	data, err := storage.ReadAll(ctx, b, key, MaxHeadBytes)
	if err != nil {
		return nil, err
	}
	h, err := DecodeHead(data)
	if err != nil {
		return nil, fmt.Errorf("%s/%s: %w", b.URL(), key, err)
	}
	if err := m.Match(ctx, h.Student); err != nil {
		return nil, fmt.Errorf("%w: %s/%s: %w; fit it again with pupil fit-head", ErrHead, b.URL(), key, err)
	}
	if r, err := m.Replaces(ctx, h.Student); err != nil {
		return nil, err
	} else if r != nil {
		h.Student = m.Digest
	}
	if h.Student != m.Digest || h.Width != m.Network.Features() {
		return nil, fmt.Errorf("%w: %s/%s belongs to a different model (SHA-256 %.12s..., this one has %.12s...); fit one for this model with pupil fit-head", ErrHead, b.URL(), key, h.Student, m.Digest)
	}
	sum := sha256.Sum256(data)
	h.Digest = hex.EncodeToString(sum[:])
	return h, nil
}

// DecodeHead reads a head's file. Any other data gives ErrHead.
func DecodeHead(data []byte) (*Head, error) {
	f, err := safetensors.Decode(data)
	if err != nil {
		return nil, fmt.Errorf("%w: the file is damaged, or is not a head from fit-head: %w", ErrHead, err)
	}
	if kind := f.Metadata["kind"]; kind != headKind && kind != targetedKind {
		return nil, fmt.Errorf("%w: the file is not a head; create one with pupil fit-head", ErrHead)
	}
	return headOf(f)
}

func headOf(f *safetensors.File) (h *Head, err error) {
	h = &Head{Student: f.Metadata["student"], Faces: f.Metadata[facesKey] == "true"}
	if err := h.describe(f); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrHead, err)
	}
	if err := h.name(f.Metadata); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrHead, err)
	}
	for _, t := range []struct {
		name string
		to   *[]float32
	}{{"weight", &h.Weights}, {"bias", &h.Bias}} {
		tensor, ok := f.Lookup(t.name)
		if !ok {
			return nil, fmt.Errorf("%w: it has no tensor %s", ErrHead, t.name)
		}
		if *t.to, err = tensor.Float32(); err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrHead, t.name, err)
		}
		if t.name == "weight" && len(tensor.Shape) == 2 {
			h.Width = tensor.Shape[1]
		}
	}
	if h.Detector, err = novelty.Get(f, h.Width); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrHead, err)
	}
	return h, h.Check()
}

// name reads the head's classes, or its task with the logits' names and the calibration.
func (h *Head) name(metadata map[string]string) error {
	t, err := tasks.Find(metadata[task.NameKey])
	if err != nil {
		return err
	}
	if h.Task, _ = t.(task.Targeted); h.Task != nil {
		h.Classes, h.Calibration, err = task.Described(metadata, h.Task)
		return err
	}
	if err := json.Unmarshal([]byte(metadata["classes"]), &h.Classes); err != nil {
		return fmt.Errorf("its class names: %w", err)
	}
	return nil
}

// describe reads the optional parts, which older heads lack.
func (h *Head) describe(f *safetensors.File) (err error) {
	if h.Confidence, err = confidence.Get(f.Metadata); err != nil {
		return err
	}
	if text, ok := f.Metadata["validated"]; ok {
		v, err := strconv.ParseFloat(text, 64)
		if err != nil || !(v >= 0 && v <= 1) {
			return fmt.Errorf("its validated accuracy is %q", text)
		}
		h.Validated = &v
	}
	if text, ok := f.Metadata["threshold"]; ok {
		if err := json.Unmarshal([]byte(text), &h.Threshold); err != nil {
			return fmt.Errorf("its threshold: %w", err)
		}
		if err := h.Threshold.check(); err != nil {
			return err
		}
	}
	if text, ok := f.Metadata["groups"]; ok {
		if err := json.Unmarshal([]byte(text), &h.Groups); err != nil {
			return fmt.Errorf("its groups: %w", err)
		}
	}
	if tensor, ok := f.Lookup(fittedTensor); ok {
		if h.Fitted, err = knownOf(tensor); err != nil {
			return err
		}
	}
	return nil
}

// LastLayer returns the network's own classifier as a head for some of its classes, in their order. It returns nil if the network lacks one of them, or if
// its logits are not a linear layer of its pooled features.
func (m *Model) LastLayer(names []string) *Head {
	places := images.Match(names, m.Config.Classes)
	if m.Network == nil || slices.Contains(places, -1) {
		return nil
	}
	g := m.Network.Graph()
	last := g.Maker(g.Value(graph.Logits))
	if last.Type != graph.Linear || last.In[0] != g.Value(graph.Pooled) || last.Act != "" || last.Norm != nil ||
		!slices.Contains(g.Params, last.Weight) || !slices.Contains(g.Params, last.Bias) {
		return nil
	}
	h := &Head{Classes: names, Width: m.Network.Features(), Student: m.Digest}
	weights, bias := last.Weight.Outward(last.Weight.Of(m.State.Params)), last.Bias.Of(m.State.Params)
	for _, place := range places {
		h.Weights, h.Bias = append(h.Weights, weights[place*h.Width:][:h.Width]...), append(h.Bias, bias[place])
	}
	return h
}
