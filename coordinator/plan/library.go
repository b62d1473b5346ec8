package plan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"pupil/augment"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/disk"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/data/duplicate"
	"pupil/internal/job/learned"
	"pupil/internal/job/wire"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/qat"
	"pupil/internal/task/tasks"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/safetensors"
)

// None is the Teacher or Start of a job that is to have none.
const None = "none"

// library opens trained networks, and downloads them if need be.
type library struct {
	request
	opened    map[stock.Model]*recipe.Model
	histories map[string]learned.History // of the opened models, by their locations
	origins   map[string]origin.Sources  // likewise
	copies    map[string]*duplicate.Set  // of their images, likewise
	noHub     error                      // why the hub has not answered; nil: it has, or has not been asked
}

// fetch opens a stock model, and says so first if that takes a download. Once the hub has not answered, only cached models are tried.
func (l *library) fetch(ctx context.Context, role string, s stock.Model) (*recipe.Model, error) {
	return l.fetchLeaving(ctx, role, s, 0)
}

// fetchLeaving is fetch, unless the download would leave fewer than spare bytes on the job's disk. If a newer revision cannot be downloaded, it takes the
// cached one.
func (l *library) fetchLeaving(ctx context.Context, role string, s stock.Model, spare int64) (model *recipe.Model, err error) {
	if model = l.opened[s]; model != nil {
		return model, nil
	}
	model, err = l.download(ctx, role, s, spare)
	if hub.Absent(err) {
		if e, ok := errors.AsType[*hub.Error](err); ok && l.noHub == nil {
			l.noHub = e
		} else if ok {
			err = fmt.Errorf("%s: %w", s.Address(), l.noHub)
		}
	}
	if hub.Failed(err) && ctx.Err() == nil {
		if old, absent := s.Snapshot(ctx, true); absent == nil && old.Cached(stock.Weights) {
			if model, _ = l.open(ctx, role, old.URL(), ""); model != nil {
				l.warn("the cached revision of %s is used, since the newest cannot be downloaded: %v", s.Name, err)
				err = nil
			}
		}
	}
	if hub.Failed(err) {
		l.missing = append(l.missing, s.Name)
	}
	l.opened[s] = model
	return model, err
}

func (l *library) download(ctx context.Context, role string, s stock.Model, spare int64) (*recipe.Model, error) {
	found, err := s.Snapshot(ctx, l.noHub != nil)
	if err != nil {
		return nil, err
	}
	if !found.Cached(stock.Weights) {
		if !found.Space().Shares(system.SpaceAt(string(l.work))) {
			spare = 0
		}
		if err := found.CheckRoom(ctx, stock.Weights, spare); err != nil {
			return nil, err
		}
		l.announce(role, s.Address(), s)
	}
	return l.open(ctx, role, s.Address(), "")
}

// fetchOptional is fetch for a teacher that the job can do without. That must fit into the memory, and leave room on the disk for the run.
func (p planner) fetchOptional(ctx context.Context, d draft, role string, s stock.Model) (*recipe.Model, error) {
	if memory := d.asked.Memory; memory > 0 && memory < s.Memory() {
		return nil, fmt.Errorf("%s needs about %s of memory, but the job has %s", s.Name, plural.Bytes(s.Memory()), plural.Bytes(memory))
	}
	spare := d.requirements().RunBytes()
	if s.Megabytes > firstMegabytes { // it must not take the room of the caches either
		spare += system.SpaceAt(string(p.work)).Reserve()
	}
	return p.models.fetchLeaving(ctx, role, s, spare)
}

func (l *library) announce(role, address string, s stock.Model) {
	l.notice(fmt.Sprintf("downloading %s, %s: %d MB, once; licence: %s", role, address, s.Megabytes, s.Licence))
}

// offlineAdvice says how to get a model onto a machine without the hub.
func offlineAdvice(flag string, s stock.Model) string {
	return fmt.Sprintf("copy the files of https://huggingface.co/%s into a folder, and pass it to %s", s.Name, flag)
}

// orCopy returns offlineAdvice as a further sentence, unless a copy would be of no help against some error.
func orCopy(err error, flag string, s stock.Model) string {
	if !errors.As(err, new(*hub.Error)) || system.DiskFull(err) {
		return ""
	}
	return ". You can also " + offlineAdvice(flag, s)
}

// open describes the trained network that a flag names, or returns nil if the flag names none. It copies a local model into a folder of the workspace.
// For a stock model that folder is "", and fetch reports the licence.
func (l *library) open(ctx context.Context, flag, address, folder string) (*recipe.Model, error) {
	if address == "" || address == None {
		return nil, nil
	}
	bar := l.Progress("downloading the weights", "kB")
	resume := l.budget.pause()
	found, err := lookup.Open(ctx, address, weights.Options{Progress: func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) }})
	resume()
	bar.Close()
	switch {
	case errors.Is(err, storage.ErrNotFound) && hubref.Names(address, ""), errors.Is(err, hubref.ErrName), errors.Is(err, hub.ErrNoModel),
		errors.Is(err, hub.ErrNoRevision):
		return nil, usage.Errorf("%s: there are no weights in %s: %w", flag, address, err)
	case errors.Is(err, storage.ErrNotFound):
		return nil, usage.Mark(fmt.Errorf("%s: there are no weights in %s; give a file, a folder, hf://OWNER/NAME, or one of the names %s", flag, address,
			strings.Join(pretrained.Names(), ", ")))
	case errors.Is(err, weights.ErrFormat), errors.Is(err, weights.ErrUnknown):
		return nil, usage.Errorf("%s: %w", flag, err)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	for _, note := range found.Notes {
		if note != found.LicenceNote() {
			l.explain(flag + ": " + note)
		}
	}
	if note := found.LicenceNote(); note != "" && folder != "" {
		l.notice(flag + ": " + note)
	}
	c := found.Config
	model := &recipe.Model{
		Location: address, Architecture: c.Architecture, Width: c.Width, Widths: c.Widths, Size: c.Size, Channels: c.Channels, Classes: c.Classes, Outputs: c.Outputs,
		Landmarks: c.Landmarks, Detects: c.Transformer.Query > 0, Finds: tasks.Traits(c.Task).Detected,
	}
	var g *graph.Graph
	if found.ONNX != nil {
		g, model.Fixed = found.ONNX.Graph, found.ONNX.Fixed()
	} else if g, err = arch.New(arch.Config{
		Architecture: c.Architecture, Width: c.Width, Widths: c.Widths, Size: c.Size, Channels: c.Channels, Transformer: c.Transformer, Listing: c.Listing,
	}); err != nil {
		return nil, usage.Errorf("%s: %w", flag, err)
	}
	model.Features, model.Patch = g.Shape(graph.Pooled).C, c.Transformer.Patch
	if c.Embedding {
		model.Features = c.Projection
	}
	model.Weights, model.MultiplyAdds = costOf(g)
	model.Whole = c.Crop == string(augment.CutSquash) && c.Resize == c.Size
	model.Decoder, model.Pyramid, model.Resize, model.CloseUps = c.Decoder, c.Pyramid, c.Resize, c.CloseUps
	model.Integer = slices.ContainsFunc(found.Tensors, func(t safetensors.Tensor) bool { return t.Name == qat.RangesTensor })
	if found.ONNX == nil && model.Patch == 0 {
		model.Stride = 1 << bits.Len(uint(g.Values[0].H/g.Shape(graph.FeatureMap).H-1)) // the sides of maps are rounded up
	}
	if _, err := g.Stages(4); err == nil {
		model.Deep = true
	}
	history, record, err := pastOf(ctx, found)
	if err != nil {
		return nil, usage.Errorf("%s: %w", flag, err)
	}
	sources, err := learned.OriginOfWeights(ctx, found)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	model.Student = found.TrainedByPupil()
	model.Tuned = model.Student && (record == nil || record.Spec.Student.FreezeNorms)
	if c.Normalize != nil {
		model.Mean, model.Std = slices.Clone(c.Normalize.Mean), slices.Clone(c.Normalize.Std)
	}
	if c.BGR { // a job's images have red first
		slices.Reverse(model.Mean)
		slices.Reverse(model.Std)
	}
	if lookup.Name(address) && model.Finds { // which is small, so the job gets a copy and its workers download nothing
		address = filepath.Join(localPath(found.Folder.URL()), found.File)
	}
	if found.Pinned() != "" {
		model.Location, model.Licence = found.Pinned(), found.Licence
		if model.SHA256, err = found.SHA256(ctx); err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
	} else if !lookup.Name(address) && !strings.Contains(address, "://") {
		if model.Location, err = l.keep(ctx, found, history, sources, address, folder); err != nil {
			return nil, fmt.Errorf("%s: copy the weights into the job folder: %w", flag, err)
		}
	}
	l.histories[model.Location], l.origins[model.Location] = history, sources
	if record != nil {
		if l.copies[model.Location], err = learned.Copies(ctx, found.Folder); err != nil {
			return nil, fmt.Errorf("%s: %w", flag, err)
		}
	}
	return model, nil
}

// pastOf returns what a model has learned, and the record of its run if it is still in that run's folder.
func pastOf(ctx context.Context, m *weights.Model) (h learned.History, record *wire.Record, err error) {
	if h, err = learned.Read(ctx, m.Folder); err != nil || !m.TrainedByPupil() {
		return h, nil, err
	}
	h.Incomplete = h.Incomplete || len(h.Images) == 0 // as for an exported file
	_, record, err = learned.RunOf(ctx, m.Folder)
	return h, record, err
}

// costOf counts a network's weights, and its multiply-adds for one image.
func costOf(g *graph.Graph) (weights, multiplyAdds int64) {
	for _, o := range g.Ops {
		layer := g.Outline(o)
		weights, multiplyAdds = weights+int64(layer.Parameters), multiplyAdds+layer.MultiplyAdds
	}
	return weights, multiplyAdds
}

// keep copies a model with its history and its sources into the job's folder, so that the folder can be moved, and returns its path there.
func (l *library) keep(ctx context.Context, found *weights.Model, history learned.History, sources origin.Sources, address, folder string) (string, error) {
	info, err := os.Stat(address)
	if err != nil {
		return "", err
	}
	from := localPath(found.Folder.URL()) // which is below the address if that is a run
	names, err := found.AllFiles(ctx)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(from, name))
		if err == nil {
			err = disk.Write(l.work.create(path.Join(folder, name)), 0o644, disk.Bytes(data))
		}
		if err != nil {
			return "", err
		}
	}
	if err := cmp.Or(l.work.writeHistory(ctx, folder, history), l.work.writeOrigin(ctx, folder, found.File, sources)); err != nil || info.IsDir() {
		return folder, err
	}
	return path.Join(folder, found.File), nil
}

// openCut opens a network that has been cut from another and saved in a folder of the workspace, and gives it the sources of that other one.
func (l *library) openCut(ctx context.Context, role, folder string, whole *recipe.Model) (*recipe.Model, error) {
	if err := l.work.writeOrigin(ctx, folder, nn.WeightsFile, l.origins[whole.Location]); err != nil {
		return nil, err
	}
	return l.open(ctx, role, l.work.path(folder), folder)
}

// localPath turns the URL of a file on this machine into its path, so that a new job gets its own copy.
func localPath(address string) string { return cmp.Or(location.LocalPath(address), address) }
