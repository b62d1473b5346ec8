package weights

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/net/arch"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/tokenizer"
	"pupil/storage"
	"pupil/storage/safetensors"
)

// usualSize is that of a transformer's images in place of a larger one that is seldom meant: timm's DINOv2 declares the 518 pixels of its last
// training, which take six times as long.
const usualSize = 224

// reviseTransformer is revise for a vision transformer. If the tensors are none, or have Pupil's own names, it changes nothing and returns false.
func (m *Model) reviseTransformer(file *safetensors.File, b sidecars, sum string, o Options) (bool, error) {
	earlier := *m
	earlier.Notes = slices.Clone(m.Notes)
	if found, err := m.describeTransformer(file, b.preferNested(), current); !found || err != nil {
		return found, err
	}
	if _, f, _ := m.hints(b); b.preprocessor == nil && f != nil && !f.timm() {
		b = b.preferNested()
	}
	m.Digest = b.digest(m, sum)
	earlier.Digest = m.Digest
	if _, refused := earlier.describeTransformer(file, b, as77ab16e); refused == nil {
		m.compare(earlier, o)
	}
	return true, nil
}

func (m *Model) describeTransformer(file *safetensors.File, b sidecars, how reading) (bool, error) {
	hints, f, broken := m.hints(b)
	hints.Earlier = how != current
	e, err := arch.RecogniseTransformer(shapesOf(file.Tensors), hints)
	switch {
	case errors.Is(err, arch.ErrNames):
		return false, nil
	case broken != nil:
		return true, fmt.Errorf("%s: %w", ConfigFile, broken)
	case err != nil:
		return true, unknownNetwork(err)
	}
	m.Config, m.Notes = configOf(e.Config), append(m.Notes, e.Notes...)
	if m.Tensors, err = gather(file, e.Sources); err != nil {
		return true, err
	}
	m.imageTower = &safetensors.File{Tensors: slices.DeleteFunc(slices.Clone(file.Tensors), func(t safetensors.Tensor) bool {
		return !slices.ContainsFunc(e.Sources, func(s arch.Source) bool { return s.Name == t.Name })
	})}
	m.text = func() (*arch.Text, []safetensors.Tensor, error) {
		text, err := e.Text()
		if err != nil {
			return nil, nil, err
		}
		tensors, err := gather(file, text.Sources)
		return text, tensors, err
	}
	return true, m.prepareTransformer(e, f, b, how)
}

// readProcessor returns the image_processor of the processorFile; nil: there is none.
func (m *Model) readProcessor(ctx context.Context) ([]byte, error) {
	data, err := m.readFile(ctx, processorFile, maxConfig)
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, hubref.ErrOffline) { // earlier builds did not download it
		return nil, nil
	}
	var both struct {
		Images json.RawMessage `json:"image_processor"`
	}
	if err == nil {
		err = schema.One(data, &both)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", processorFile, err)
	}
	if string(both.Images) == "null" {
		return nil, nil
	}
	return both.Images, nil
}

// Text finds the text tower of CLIP or SigLIP, with its tensors by Pupil's names. Of other models the error is arch.ErrNoText.
func (m *Model) Text() (*arch.Text, []safetensors.Tensor, error) {
	if m.text == nil {
		return nil, nil, arch.ErrNoText
	}
	return m.text()
}

// AllFiles are the Files, a student's history and origin, a card that states a licence, and the files of the tokenizer if the model has a text tower.
func (m *Model) AllFiles(ctx context.Context) ([]string, error) {
	names, optional := slices.Clone(m.Files), []string{learnedFile, OriginFile, origin.File}
	if licence, err := m.statedLicence(ctx); err != nil {
		return nil, err
	} else if licence != "" {
		names = append(names, origin.CardFile)
	}
	if _, _, err := m.Text(); err == nil {
		optional = append(optional, tokenizer.Files...)
	}
	for _, name := range optional {
		if err := m.has(ctx, name); err == nil {
			names = append(names, name)
		} else if !errors.Is(err, storage.ErrNotFound) {
			return nil, err
		}
	}
	return names, nil
}

// gather gives tensors Pupil's names and shapes, without copying them.
func gather(file *safetensors.File, sources []arch.Source) ([]safetensors.Tensor, error) {
	given := make(map[string]safetensors.Tensor, len(file.Tensors))
	for _, t := range file.Tensors {
		given[t.Name] = t
	}
	tensors := make([]safetensors.Tensor, len(sources))
	for i, s := range sources {
		t, ok := given[s.Name]
		if !ok || s.Name == "" {
			tensors[i] = safetensors.FromFloat32(s.Ours.Name, s.Ours.Shape, make([]float32, s.Ours.Len))
			continue
		}
		if t.DType != safetensors.F32 && t.DType != safetensors.F16 && t.DType != safetensors.BF16 && t.DType != safetensors.F64 {
			return nil, fmt.Errorf("%w: the tensor %s has type %s; use the model's floating-point weights, not quantized ones", ErrUnknown, t.Name, t.DType)
		}
		size := len(t.Data) / s.Parts
		tensors[i] = safetensors.Tensor{Name: s.Ours.Name, DType: t.DType, Shape: s.Ours.Shape, Data: t.Data[s.Part*size:][:size:size]}
	}
	return tensors, nil
}

// prepareTransformer finds out how the images are prepared: as the files next to the weights say, else as is usual for the kind.
func (m *Model) prepareTransformer(e *arch.Encoder, f *foreign, b sidecars, how reading) error {
	c, in := &m.Config, e.Input
	c.Rounded = true
	if f != nil {
		m.label(f)
	}
	switch timm := f != nil && f.timm(); {
	case timm:
		if err := m.followTimm(f, false); err != nil {
			return err
		}
		if c.Architecture == "dinov2" && c.Size == 518 && c.Outputs == 0 {
			c.resized(usualSize)
		}
	case b.preprocessor != nil:
		p, err := decodeProcessor(unmarked(b.preprocessor), e.Processor, 0, how)
		if err == nil {
			err = p.apply(c, false)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", cmp.Or(b.preprocessorName, preprocessorFile), err)
		}
	default:
		c.Resize, c.Interpolation, c.Crop = in.Resize, in.Interpolation, in.Crop
		c.Normalize = normalization(c.Channels, in.Mean, in.Std, 0, 1)
		m.Notes = append(m.Notes, fmt.Sprintf("there is no %s next to %s; using the usual preprocessing for this kind of network: %d pixels, mean %.3v, std %.3v", preprocessorFile, m.File, c.Size, in.Mean, in.Std))
	}
	if f == nil && b.config != nil { // the user's own
		var given Config
		if _, err := given.overlay(unmarked(b.config)); err != nil {
			return fmt.Errorf("%s: %w", ConfigFile, err)
		}
		c.resized(cmp.Or(given.Size, c.Size))
		_, _ = c.overlay(unmarked(b.config)) // it has just been read
	}
	m.warn(f)
	return nil
}
