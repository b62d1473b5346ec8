package exporter

import (
	"context"
	"errors"
	"fmt"
	"image"
	"slices"

	"pupil/augment"
	"pupil/internal/base/plain"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/net/quantize"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
)

// mostImages is how many images a file is measured with, at most.
const mostImages = 500

// sample has the images that a file is measured with.
type sample struct {
	pixels  [][]byte       // as the file takes them
	results []model.Result // their labels; for a labelled image of a dense task, also the map that predict computes at the image's own proportions
	classes []string       // that a result's Label is an index of
	names   []string       // that the labels use for the logits
	memory  *model.Memory  // of the network that is measured
	heldOut bool
	total   int // of which the images are a part; 0: they are all

	calibration [][]byte // nil: the precision needs none
}

// sample reads the images to measure and calibrate with; there may be none. The user's labels may have the classes' new names or their trained ones.
func (e *Exporter) sample(ctx context.Context, m *model.Model, renamed, trained []string, calibrates bool) (sample, error) {
	if len(e.Images) == 0 {
		s, err := e.sampleOfRun(ctx, m, calibrates)
		s.names = trained
		return s, err
	}
	set, err := e.openImages(ctx, m, slices.Concat(renamed, trained))
	if err != nil {
		return sample{}, err
	}
	defer set.Close() // temporary files only
	s, err := e.read(ctx, m, set, mostImages)
	s.names = slices.Clone(trained)
	for k, name := range renamed {
		if slices.Contains(set.Classes, name) {
			s.names[k] = name
		}
	}
	s.classes = relabel(set.Classes, trained, renamed, s.names)
	if calibrates {
		s.calibration = s.pixels
	}
	return s, err
}

// openImages finds the user's images, whose labels may be some classes.
func (e *Exporter) openImages(ctx context.Context, m *model.Model, classes []string) (*images.Set, error) {
	labels := e.Labels
	labels.Trained = learned.Grouped(ctx, m, e.head)
	return e.console.OpenFor(ctx, e.task, classes, e.Images, labels)
}

// relabel replaces each class of a set that has a trained or a new name by the corresponding one of some names.
func relabel(classes, trained, renamed, names []string) []string {
	relabelled := slices.Clone(classes)
	for _, known := range [][]string{trained, renamed} { // the new names prevail
		for i, k := range images.Match(classes, known) {
			if k >= 0 {
				relabelled[i] = names[k]
			}
		}
	}
	return relabelled
}

// sampleOfRun measures with the run's held-out images, and calibrates with its training images.
func (e *Exporter) sampleOfRun(ctx context.Context, m *model.Model, calibrates bool) (s sample, err error) {
	t, err := learned.TrainingOf(ctx, m)
	if errors.Is(err, learned.ErrNoTraining) || err == nil && t.Train == nil {
		return s, nil
	}
	if err != nil {
		return s, err
	}
	if t.Test != nil {
		set := images.FromDataset(t.Test, mostImages)
		s, err = e.read(ctx, m, set, mostImages)
		if s.heldOut = true; set.Task != tasks.Stored(e.task) { // a head may have another task than its student
			s.unlabel()
		}
		if t.Test.Count() > mostImages {
			s.total = t.Test.Count()
		}
		if err != nil { // the file does not depend on them
			e.console.Note(fmt.Sprintf("the held-out images cannot be read: %v", err))
			s = sample{}
		}
	}
	if !calibrates {
		return s, context.Cause(ctx)
	}
	seen, err := e.read(ctx, m, images.FromDataset(t.Train, quantize.Images), quantize.Images)
	if len(s.pixels) == 0 {
		s = sample{pixels: seen.pixels, results: seen.results}
		s.unlabel() // the labels of training images would flatter the file
	}
	s.calibration = seen.pixels
	return s, err
}

func (s *sample) unlabel() {
	for i, r := range s.results {
		s.results[i] = model.Result{Name: r.Name, Label: -1}
	}
}

// read takes at most some of a set's images, spread over all of it. Broken images are reported and left out.
func (e *Exporter) read(ctx context.Context, m *model.Model, set *images.Set, most int) (s sample, err error) {
	if m.Dense() { // each image has many answers, and takes much time and memory
		const pixels = 20 << 20
		most = min(most, max(4, min(100, pixels/(e.input.X*e.input.Y))))
	}
	stride, number := max(1, (set.Count+most-1)/most), 0
	if s.classes = set.Classes; stride > 1 {
		s.total = set.Count
	}
	if set.MayHaveLabels() {
		if s.memory, err = learned.MemoryOf(ctx, m, e.head, set.GroupRule()); err != nil {
			return s, err
		}
	}
	mapper := m.NewMapper()
	defer mapper.Close()
	for item, err := range set.All(ctx) {
		if err != nil {
			return s, err
		}
		if number++; (number-1)%stride != 0 {
			continue
		}
		data, err := item.Read(ctx)
		if err != nil {
			return s, fmt.Errorf("read %s: %w", item.Name, err)
		}
		pixels, err := e.prepare(m, data, item.Decoding, number)
		if err != nil {
			fmt.Fprintf(e.console.Err, "left out: %v: %s: %v\n", model.ErrBroken, plain.Text(item.Name), err)
			continue
		}
		r := model.Result{Name: item.Name, Label: item.Label, Target: item.Target, Sum: dataset.Sum(data), Origin: model.OriginOf(item, data, s.memory.Signs())}
		if m.Dense() && item.Target != "" {
			scene, err := m.DecodeScene(data, item.Decoding)
			if err == nil {
				r.Dense, err = mapper.Map(ctx, scene)
			}
			if err != nil {
				return s, fmt.Errorf("%s: %w", item.Name, err)
			}
		}
		if s.pixels, s.results = append(s.pixels, pixels), append(s.results, r); len(s.pixels) == most {
			break
		}
	}
	return s, nil
}

// prepare returns an image as the file takes it. Its errors are the image's.
func (e *Exporter) prepare(m *model.Model, data []byte, by augment.Decoding, number int) ([]byte, error) {
	img, _, err := m.View().Decode(by, data, m.Config.Channels, augment.MaxPixels)
	if err != nil {
		return nil, err
	}
	if e.yolo() {
		return export.Pixels(e.letterboxed(m.View(), img), m.Config), nil
	}
	if m.Dense() {
		values := make([]float32, e.input.X*e.input.Y*m.Config.Channels)
		m.View().Stretch(values, img, e.input.X, e.input.Y, image.Rectangle{Max: e.input})
		return export.Pixels(values, m.Config), nil
	}
	values := make([]float32, m.View().Len())
	m.View().Apply(values, img, augment.Key{Sample: uint64(number)})
	return export.Pixels(values, m.Config), nil
}
