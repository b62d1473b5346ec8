package newjob

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/base/disk"
	"pupil/internal/base/usage"
	"pupil/internal/data/npy"
	"pupil/internal/models/hub"
	"pupil/internal/models/hubref"
	"pupil/internal/models/stock"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/storage"
	"pupil/storage/pretrained"
	"pupil/storage/weights"
)

// open finds out what a trained network is that a flag names; nil: it names none. Files of this machine are copied into a folder of the job's;
// a stock model needs none, and its licence has been reported.
func (m *maker) open(ctx context.Context, flag, address, folder string) (*recipe.Model, error) {
	if address == "" || address == None {
		return nil, nil
	}
	bar := m.Progress("downloading the weights", "kB")
	asked := host.now()
	found, err := weights.Open(ctx, address, weights.Options{Progress: func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) }})
	m.began = m.began.Add(host.now().Sub(asked))
	bar.Close()
	switch {
	case errors.Is(err, storage.ErrNotFound) && hubref.Names(address, ""), errors.Is(err, hubref.ErrName), errors.Is(err, hub.ErrNoModel),
		errors.Is(err, hub.ErrNoRevision):
		return nil, usage.Mark(fmt.Errorf("%s: there are no weights in %s: %w", flag, address, err))
	case errors.Is(err, storage.ErrNotFound):
		return nil, usage.Mark(fmt.Errorf("%s: there are no weights in %s; give a file, a folder, hf://OWNER/NAME, or one of the names %s", flag, address,
			strings.Join(pretrained.Names(), ", ")))
	case errors.Is(err, weights.ErrFormat), errors.Is(err, weights.ErrUnknown):
		return nil, usage.Mark(fmt.Errorf("%s: %w", flag, err))
	case err != nil:
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	for _, note := range found.Notes {
		if note != found.LicenceNote() {
			m.explain(flag + ": " + note)
		}
	}
	if note := found.LicenceNote(); note != "" && folder != "" {
		m.Notice(flag + ": " + note)
	}
	c := found.Config
	model := &recipe.Model{
		Location: address, Architecture: c.Architecture, Width: c.Width, Size: c.Size, Channels: c.Channels, Classes: c.Classes, Outputs: c.Outputs,
		Landmarks: c.Landmarks, Detects: c.Transformer.Query > 0,
	}
	var g *graph.Graph
	if found.ONNX != nil {
		g, model.Fixed = found.ONNX.Graph, found.ONNX.Fixed()
	} else if g, err = arch.New(arch.Config{Architecture: c.Architecture, Width: c.Width, Size: c.Size, Channels: c.Channels, Transformer: c.Transformer}); err != nil {
		return nil, usage.Mark(fmt.Errorf("%s: %w", flag, err))
	}
	model.Features, model.Patch = g.Shape(graph.Pooled).C, c.Transformer.Patch
	if found.ONNX == nil && model.Patch == 0 {
		model.Stride = 1 << bits.Len(uint(g.Values[0].H/g.Shape(graph.FeatureMap).H-1)) // the sides of maps are rounded up
	}
	if _, err := g.Stages(4); err == nil {
		model.Deep = true
	}
	if record, err := recordOf(ctx, address); err == nil && record != nil {
		model.Tuned = record.Spec.Student.FreezeNorms
	} else {
		model.Tuned = bytes.Contains(found.Written, []byte(`"provenance"`))
	}
	if c.Normalize != nil {
		model.Mean, model.Std = slices.Clone(c.Normalize.Mean), slices.Clone(c.Normalize.Std)
	}
	if c.BGR { // a job's images have red first
		slices.Reverse(model.Mean)
		slices.Reverse(model.Std)
	}
	if found.Pinned() != "" {
		model.Location, model.Licence = found.Pinned(), found.Licence
		if model.SHA256, err = found.SHA256(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
	} else if !weights.Name(address) && !strings.Contains(address, "://") {
		if model.Location, err = m.keep(ctx, found, address, folder); err != nil {
			return nil, fmt.Errorf("%s: copy the weights into the job folder: %w", flag, err)
		}
	}
	return model, nil
}

// keep copies a model into the job's folder, so that this can be moved, and returns its path in there. A run's student takes the run's record along, which
// says what images it has seen.
func (m *maker) keep(ctx context.Context, found *weights.Model, address, folder string) (string, error) {
	info, err := os.Stat(address)
	if err != nil {
		return "", err
	}
	from, copies := address, map[string]string{} // by their places
	if !info.IsDir() {
		from = filepath.Dir(address)
	} else if record, err := recordOf(ctx, address); err != nil {
		return "", err
	} else if record != nil {
		copies[path.Join(folder, wire.RecordName)] = filepath.Join(address, "..", wire.RecordName)
		folder = path.Join(folder, wire.StudentFolder)
	}
	names, err := found.AllFiles(ctx)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		copies[path.Join(folder, name)] = filepath.Join(from, name)
	}
	for to, source := range copies {
		data, err := os.ReadFile(source)
		to = filepath.Join(m.work, to)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(to), 0o755)
		}
		if err == nil {
			err = disk.Write(to, 0o644, disk.Bytes(data))
		}
		if err != nil {
			return "", err
		}
	}
	if !info.IsDir() {
		return path.Join(folder, found.File), nil
	}
	return folder, nil
}

// place is where a model is while the job's folder is being made.
func (m *maker) place(model *recipe.Model) string {
	if filepath.IsAbs(model.Location) || weights.Name(model.Location) || strings.Contains(model.Location, "://") {
		return model.Location
	}
	return filepath.Join(m.work, model.Location)
}

// quantize lets the teacher compute in int8 where that is faster, unless it changes its features too much on the user's images.
func (m *maker) quantize(ctx context.Context, w *recipe.Requirements) error {
	most := 0.03
	if w.Head || w.Stored() { // whatever learns from it sees only the changed features
		most = 0.05
	}
	w.Int8, w.Change = false, 0
	if t := w.Teacher; t == nil || npy.Named(t.Location) || t.Patch == 0 && !host.int8Pays(false) || t.Patch > 0 && !host.int8Pays(true) {
		return nil
	}
	if m.Extract != nil && (stock.DINOv2.Is(w.Teacher.Location) || stock.SigLIP.Is(w.Teacher.Location)) { // int8 changes their features by about 2%
		w.Int8 = true
		return nil
	}
	o, err := m.extraction(*w)
	if err != nil {
		return err
	}
	if w.Change, err = host.int8Change(ctx, o); err != nil {
		return err
	}
	if w.Change > most {
		m.explain(fmt.Sprintf("%s runs in float32, because int8 would change its features on your images by %.1f%%", w.Teacher.Architecture, 100*w.Change))
	}
	w.Int8 = w.Change <= most
	return nil
}
