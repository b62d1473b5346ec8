package newjob

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/data/refit"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/dir"
)

// Packed is images that a cluster's workers have packed. Their job is planned on a sample, and on their indexes.
type Packed struct {
	Train, Test string // as the cluster names them
	Report      wire.Packed
	Sample      storage.Bucket
	Open        func(url string) storage.Bucket
}

// sampleFolder holds the sample while the job is made.
const sampleFolder = "sample"

// fetchSample makes the sample the images that the job is made from.
func (m *maker) fetchSample(ctx context.Context) error {
	p := m.Packed
	for _, note := range p.Report.Notes {
		m.Notice(note)
	}
	m.Pictures, m.Unlabelled, m.Labels, m.HoldOut = filepath.Join(m.work, sampleFolder), "", "", -1
	m.Columns.Image, m.Columns.Label, m.Columns.Encoding = "", "", ""
	to, err := dir.New(m.Pictures)
	if err != nil {
		return err
	}
	bar := m.Progress("fetching a sample", "kB")
	defer bar.Close()
	return storage.Copy(ctx, p.Sample, to, "", func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) })
}

// countPacked replaces the sample's counts by those of all images.
func (m *maker) countPacked(ctx context.Context, w *recipe.Wish) error {
	p, r := m.Packed, m.result
	train, err := dataset.Open(ctx, p.Open(p.Train))
	if err != nil {
		return err
	}
	manifest := train.Manifest()
	if !slices.Equal(manifest.Classes, r.Classes) {
		return errors.New("the teacher has the images' classes in another order than the workers packed; give them in its order with --classes")
	}
	labels, err := train.Labels(ctx)
	targets, other := train.Targets(ctx)
	if err := errors.Join(err, other); err != nil {
		return err
	}
	m.Notice(fmt.Sprintf("planning on a sample of %d of the %s", r.Train, plural.Count(manifest.Count, "image")))
	m.sampled, r.Train, r.Unlabelled = r.Train, manifest.Count, 0
	w.Train, w.Pictures.Train, w.Pictures.Channels, w.Pictures.Classes = p.Train, manifest.Count, manifest.Channels, make([]int, len(manifest.Classes))
	w.Pictures.Targets = 0
	for i, label := range labels {
		if label >= 0 {
			w.Pictures.Classes[label]++
		} else if targets[i] != "" {
			w.Pictures.Targets++
		} else if w.Head {
			r.Unlabelled++
		}
	}
	for _, l := range p.Report.LeftOut {
		r.LeftOut = append(r.LeftOut, LeftOut{l.Origin, l.Reason})
	}
	if !p.Report.HeldOut {
		return nil
	}
	test, err := dataset.Open(ctx, p.Open(p.Test))
	if err != nil {
		return err
	}
	w.Test, w.Sealed, w.Pictures.Held, r.HeldOut = p.Test, p.Report.Split == dataset.SplitTest, test.Count(), test.Count()
	if p.Report.Split == "" && len(manifest.Classes) > 0 {
		w.Refit, err = refit.Checksum(ctx, test)
	}
	return err
}

// delegates reports whether a cluster extracts most of the features.
func (m *maker) delegates() bool { return m.Packed != nil || m.ForCluster && m.Inclusive }

// speedup is how many times as fast as this machine the job's features are extracted.
func (m *maker) speedup() float64 {
	if !m.delegates() {
		return 1
	}
	return float64(max(1, m.Workers)*max(1, m.Cores)) / float64(system.Cores())
}

// affordable returns the time that teachers may still take, in this machine's minutes.
func (m *maker) affordable() float64 { return m.left() * m.speedup() }

// minutesHere returns for how long this machine extracts features. While it does, a cluster is idle.
func (m *maker) minutesHere() float64 {
	const share, least = 0.1, 0.5
	if !m.delegates() {
		return m.left()
	}
	return min(m.left(), max(share*m.Minutes, least))
}
