package newjob

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"pupil/coordinator/check"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/storage/dataset"
	"pupil/storage/location"
)

// review checks the images as `coordinator check` does, with the features that the teacher has computed anyway. It holds the series that these
// show out whole, and leaves for the run what bears on its accuracies.
func (m *maker) review(ctx context.Context, w *recipe.Requirements) error {
	p := &m.inputs
	r, err := m.check(ctx)
	if err != nil {
		return err
	}
	if !m.Faces { // else coordinator check, which shows the findings, would see other images
		m.result.Checked, m.result.Findings = r.Pictures, r.Highlights()
	}
	if look := m.result.Look; p.autoSplit && m.Packed == nil && look != nil && look.Seen == look.Images && w.Labelled == 0 && m.result.Omitted == 0 { // else the run would have to extract features of other images
		p.join(r.Groups())
		if err := m.split(ctx, w); err != nil {
			return err
		}
	}
	known := dataset.Review{InSeries: r.InSeries || p.pixels != nil && p.pixels.InSeries}
	if r.Accuracy != nil && r.InSeries {
		known.Alike, known.Scenes = r.Accuracy.Alike, r.Accuracy.Scenes
	}
	known.ChoseTeacher = len(m.result.Trials) > 1 && (w.Test == "" || p.splits > 1)
	if w.Test != "" && m.Packed == nil {
		if known.Test, known.Leaked, err = m.leaks(ctx, w.Test, r); err != nil {
			return err
		}
	}
	m.result.InSeries, m.result.Leaked = known.InSeries, known.Leaked
	url, err := location.FromPath(filepath.Join(m.work, dataset.SplitTrain))
	if err != nil {
		return err
	}
	b, err := location.Open(ctx, url)
	if err != nil {
		return err
	}
	return known.Write(ctx, b)
}

// check reviews the images that the teacher has seen, or else all by their pixels.
func (m *maker) check(ctx context.Context) (*check.Result, error) {
	p := &m.inputs
	if m.features != nil {
		seen, matrix, err := p.all.With(atMost(m.features, len(p.all.Pictures)))
		if err != nil {
			return nil, fmt.Errorf("read the teacher's features: %w", err)
		}
		m.features = nil // and with them the teacher's weights
		if err := os.RemoveAll(filepath.Join(m.work, wire.FeaturesFolder)); err != nil {
			return nil, err
		}
		if len(seen.Pictures) > 0 {
			if p.ownSplit && len(seen.Pictures) < len(p.all.Pictures) { // leaks are sought among all images
				if err := p.comparePixels(ctx); err != nil {
					return nil, err
				}
			}
			return seen.Review(ctx, matrix, 0)
		}
	}
	if p.pixels != nil && p.pixels.Pictures == len(p.all.Pictures) {
		return p.pixels, nil
	}
	return p.all.Review(ctx, nil, 0)
}

// atMost streams the features of so many images, or an even part of them if all would take much memory.
func atMost(features func(func(string, []float32) error) error, images int) func(func(string, []float32) error) error {
	const most = 512 << 20 // bytes
	return func(take func(string, []float32) error) error {
		passed := 0
		return features(func(sum string, row []float32) error {
			if passed++; (passed-1)%(1+4*len(row)*images/most) != 0 {
				return nil
			}
			return take(sum, row)
		})
	}
}

// leaks returns the digest of the held-out images, and how many of them have their like among those to train on.
func (m *maker) leaks(ctx context.Context, folder string, r *check.Result) (digest string, leaked int, err error) {
	test, err := m.packed(ctx, folder)
	if err != nil {
		return "", 0, err
	}
	held, err := test.Sums(ctx)
	if err != nil {
		return "", 0, err
	}
	train, err := m.sums(ctx, dataset.SplitTrain)
	leaked = r.Leaks(train, held)
	if m.inputs.pixels != nil {
		leaked = max(leaked, m.inputs.pixels.Leaks(train, held))
	}
	return test.Digest(), leaked, err
}
