package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image"
	"slices"

	"github.com/spf13/cobra"

	"pupil/augment"
	"pupil/internal/base/plain"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
	"pupil/worker/student"
	"pupil/worker/student/images"
)

// pixels reads the images to measure and calibrate with; there may be none. The user's folders may have the classes' new names or their trained ones.
func (e *exporting) pixels(cmd *cobra.Command, m *student.Model, classes, trained []string) (pixels, error) {
	if len(e.images) == 0 {
		p, err := e.pixelsOfRun(cmd, m, trained)
		p.names = trained
		return p, err
	}
	set, err := openFor(cmd, e.task, e.images, &e.labels)
	if err != nil {
		return pixels{}, err
	}
	defer set.Close() // temporary files only
	labels := images.Match(set.Classes, classes)
	for i, old := range images.Match(set.Classes, trained) {
		if labels[i] < 0 {
			labels[i] = old
		}
	}
	p, err := e.readPixels(cmd, m, set, labels, measured)
	p.names = slices.Clone(trained)
	for k, name := range classes {
		if slices.Contains(set.Classes, name) {
			p.names[k] = name
		}
	}
	if e.precision == string(export.Int8) {
		p.calibration = p.images
	}
	return p, err
}

// pixelsOfRun measures with the run's held-out images, and calibrates with its training images.
func (e *exporting) pixelsOfRun(cmd *cobra.Command, m *student.Model, classes []string) (p pixels, err error) {
	t, err := m.Training(cmd.Context())
	if errors.Is(err, student.ErrNoTraining) {
		return p, nil
	}
	if err != nil {
		return p, err
	}
	if t.Test != nil {
		set := images.FromDataset(t.Test, measured)
		p, err = e.readPixels(cmd, m, set, images.Match(set.Classes, classes), measured)
		if p.heldOut = true; cmp.Or(set.Task, tasks.Default.Name()) != e.task.Name() { // a head may have another task than its student
			clear(p.targets)
		}
		if t.Test.Count() > measured {
			p.total = t.Test.Count()
		}
		if err != nil { // the file does not depend on them
			fmt.Fprintf(cmd.ErrOrStderr(), "note: the held-out images cannot be read: %v\n", err)
			p = pixels{}
		}
	}
	if e.precision != string(export.Int8) {
		return p, context.Cause(cmd.Context())
	}
	set := images.FromDataset(t.Train, export.QuantizeImages)
	seen, err := e.readPixels(cmd, m, set, images.Match(set.Classes, nil), export.QuantizeImages) // without labels: they would flatter the file
	if len(p.images) == 0 {
		p = pixels{images: seen.images, labels: seen.labels}
	}
	p.calibration = seen.images
	return p, err
}

// readPixels reads at most some of a set's images, spread over all of it. labels are what its classes become. Broken images are reported and left out.
func (e *exporting) readPixels(cmd *cobra.Command, m *student.Model, set *images.Set, labels []int, most int) (p pixels, err error) {
	if m.Dense() {
		most = min(most, e.mostScenes())
	}
	stride, number := max(1, (set.Count+most-1)/most), 0
	p.left = unmeasured{}
	if stride > 1 {
		p.total = set.Count
	}
	mapper := m.NewMapper()
	defer mapper.Close()
	for item, err := range set.All(cmd.Context()) {
		if err != nil {
			return p, err
		}
		if number++; (number-1)%stride != 0 {
			continue
		}
		data, err := item.Read(cmd.Context())
		if err != nil {
			return p, fmt.Errorf("read %s: %w", item.Name, err)
		}
		input, err := e.prepare(m, data, item.Decoding, number)
		if err != nil {
			fmt.Fprintf(cmd.ErrOrStderr(), "left out: %v: %s: %v\n", student.ErrBroken, plain.Text(item.Name), err)
			continue
		}
		if m.Dense() {
			own, err := ownMap(cmd.Context(), m, mapper, item, data)
			if err != nil {
				return p, fmt.Errorf("%s: %w", item.Name, err)
			}
			p.own = append(p.own, own)
		}
		class := className(set.Classes, item.Label)
		if item.Label >= 0 {
			item.Label = labels[item.Label]
		}
		p.targets = append(p.targets, item.Target)
		if item.Label < 0 {
			p.left[class]++
		}
		p.images, p.labels = append(p.images, input), append(p.labels, item.Label)
		if len(p.images) == most {
			break
		}
	}
	return p, nil
}

// prepare returns an image as the file takes it. Its errors are the image's.
func (e *exporting) prepare(m *student.Model, data []byte, by augment.Decoding, number int) ([]byte, error) {
	img, _, err := m.View().Decode(by, data, m.Config.Channels, augment.MaxPixels)
	if err != nil {
		return nil, err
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
