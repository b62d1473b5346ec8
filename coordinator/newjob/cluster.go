package newjob

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/base/plural"
	"pupil/internal/data/refit"
	"pupil/storage"
	"pupil/storage/dataset"
	"pupil/storage/dir"
	"pupil/storage/location"
)

// Packed is images that a cluster's workers have packed. Their job is planned on a sample, and on their indexes.
type Packed struct {
	Train, Test string // as the cluster names them
	Report      wire.Packed
	Sample      storage.Bucket
	Open        func(url string) storage.Bucket
	Rest        *job.Pack // how the job's own run packs the images, if only the sample and Test are packed yet; nil: all are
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
func (m *maker) countPacked(ctx context.Context, w *recipe.Requirements) error {
	p, r := m.Packed, m.result
	train, err := dataset.Open(ctx, p.Open(p.Train))
	if err != nil {
		return err
	}
	manifest := train.Manifest()
	if !slices.Equal(manifest.Classes, r.Classes) {
		return errors.New("the teacher has the images' classes in another order than the workers packed; give them in its order with --classes")
	}
	all, checksum, err := p.census(ctx, train)
	if err != nil {
		return err
	}
	m.explain(fmt.Sprintf("planning on a sample of %d of the %s", r.Train, plural.Count(all.Train, "image")))
	m.sampled, m.partial, r.Train, r.Unlabelled = r.Train, all.Partial, all.Train, 0
	w.Train, w.Pictures.Train, w.Pictures.Channels, w.Pictures.Classes, w.Pictures.Targets = p.Train, all.Train, manifest.Channels, all.Classes, all.Targets
	if w.Head {
		r.Unlabelled = all.Train - all.Targets
		for _, n := range all.Classes {
			r.Unlabelled -= n
		}
	}
	for _, l := range p.Report.LeftOut {
		r.LeftOut = append(r.LeftOut, LeftOut{l.Origin, l.Reason})
	}
	if all.HeldOut > 0 {
		w.Test, w.Sealed, w.Refit, w.Pictures.Held, r.HeldOut = p.Test, p.Report.Split == dataset.SplitTest, checksum, all.HeldOut, all.HeldOut
	}
	if n := p.Report.Validation; n > 0 && len(r.Classes) > 0 && w.Validation == "" {
		folder, _, _ := location.Split(p.Test) // the workers have opened these URLs
		place, _ := location.Join(folder, dataset.SplitValidation)
		m.useValidation(w, place, n)
	}
	return nil
}

// census counts all images. It also returns the checksum of the held-out ones, if the run's last steps are to learn them.
func (p *Packed) census(ctx context.Context, train *dataset.Dataset) (all *wire.Census, checksum string, err error) {
	classes := len(train.Manifest().Classes)
	if all = p.Report.Census; all == nil {
		labels, err := train.Labels(ctx)
		targets, other := train.Targets(ctx)
		if err := errors.Join(err, other); err != nil {
			return nil, "", err
		}
		all = wire.NewCensus(classes, labels, targets)
	}
	if !p.Report.HeldOut {
		return all, "", nil
	}
	test, err := dataset.Open(ctx, p.Open(p.Test))
	if err != nil {
		return nil, "", err
	}
	if all.HeldOut = test.Count(); p.Report.Split == "" && classes > 0 {
		checksum, err = refit.Checksum(ctx, test)
	}
	return all, checksum, err
}

// packSection returns the part of a job file that has its run pack the images.
func packSection(p *job.Pack) ([]byte, error) {
	var keys map[string]json.RawMessage // JSON is YAML
	data, err := json.Marshal(p)
	if err == nil {
		err = json.Unmarshal(data, &keys)
	}
	text := []byte("\npack: # the workers pack these images into the datasets, and then train\n")
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		text = fmt.Appendf(text, "  %s: %s\n", key, keys[key])
	}
	return text, err
}

// openCopy returns the images of an update as the workers have copied them, in the order of their names.
func (m *maker) openCopy(ctx context.Context) (parts dataset.Parts, err error) {
	p, err := m.CopyImages(ctx, m.Config)
	if err != nil {
		return nil, err
	}
	for _, note := range p.Report.Notes {
		m.Notice(note)
	}
	for _, l := range p.Report.LeftOut {
		m.result.LeftOut = append(m.result.LeftOut, LeftOut{l.Origin, l.Reason})
	}
	places := []string{p.Train}
	if p.Report.HeldOut {
		places = append(places, p.Test)
	}
	for _, place := range places {
		d, err := dataset.Open(ctx, p.Open(place))
		if err != nil {
			return nil, err
		}
		s, err := d.Source(ctx)
		if err != nil {
			return nil, err
		}
		slices.SortFunc(s.Images, func(a, b dataset.Image) int {
			return cmp.Or(cmp.Compare(a.Label, b.Label), strings.Compare(a.Name, b.Name))
		})
		for i, image := range s.Images {
			s.Images[i].Origin = strings.TrimPrefix(image.Origin, strings.TrimSuffix(s.Place, "/")+"/")
		}
		s.Place = location.Redact(m.Pictures)
		parts = append(parts, s)
	}
	if p.Report.HeldOut {
		parts[0].Split, parts[1].Split = dataset.SplitTrain, p.Report.Split
	}
	m.admit(parts)
	return parts, nil
}

// delegates reports whether a cluster extracts most of the features.
func (m *maker) delegates() bool { return m.Packed != nil || m.ForCluster && m.Inclusive }

// speedup is how many times as fast as this machine the job's features are extracted.
func (m *maker) speedup() float64 {
	if !m.delegates() {
		return 1
	}
	return float64(max(1, m.Workers)*max(1, m.Cores)) / float64(host.cores)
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
