// Package upload sends a job's datasets, models and features to a cluster's storage. Each dataset and model gets a folder that is named after its
// content, so runs share it, and an interrupted upload continues with the files that are missing or damaged.
package upload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/featurefile"
	"pupil/internal/task"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checksum"
	"pupil/storage/dir"
	"pupil/storage/location"
	"pupil/storage/npy"
	"pupil/storage/served"
)

// Uploader uploads to one cluster.
type Uploader struct {
	Client  *served.Client
	Storage served.Storage
	Notice  func(text string)
	Meter   func(what, unit string) task.Progress

	Hold    func(ctx context.Context, folder string) error // protects a folder from deletion before it is looked at; may be nil
	Samples bool                                           // the images serve only to plan a job, so no notice reports their upload

	Sent map[Model]string // the URLs of the default models that are known to be there; Inputs adds to it, unless it is nil
}

// Model is a model of the hub, as a job needs it.
type Model struct {
	Address string
	Text    bool // with its text tower, if it has one
}

// Inputs uploads the datasets and models of a pinned job that are on this machine. It returns the job that finds them in the cluster's storage, and where
// the copies of its hub models are. A path that does not exist here stays, since it may exist on the workers.
func (u *Uploader) Inputs(ctx context.Context, s *job.Spec, hubModels bool) (_ *job.Spec, copies wire.Models, err error) {
	moved := *s
	type input struct {
		key    string
		at     *string
		sha256 string
		copy   *string // nil: it is a dataset
	}
	inputs := []input{
		{key: "dataset.train", at: &moved.Dataset.Train}, {key: "dataset.validation", at: &moved.Dataset.Validation}, {key: "dataset.test", at: &moved.Dataset.Test},
	}
	if s.Pack != nil && !s.Trains() { // its datasets are yet to be made
		return s, copies, nil
	}
	inputs = append(inputs, input{"student.init", &moved.Student.Init, s.Student.InitSHA256, &copies.Init})
	if s.Teacher != nil {
		t := new(*s.Teacher)
		moved.Teacher = t
		inputs = append(inputs, input{"teacher.model", &t.Model, t.SHA256, &copies.Teacher}, input{"teacher.second.model", &t.Second.Model, t.Second.SHA256, &copies.Second})
		inputs = append(inputs, input{"teacher.kept.features", &t.Kept.Features, "", new(string)})
	}
	for _, in := range inputs {
		_, there := location.Relative(*in.at, u.Storage.URL)
		switch {
		case hubref.Explicit(*in.at) && hubModels:
			readsWords := in.copy == &copies.Teacher && s.Teacher.Head.Prompt != "" || in.copy == &copies.Second && s.Teacher.Head.Crops > 0
			m := Model{*in.at, readsWords}
			if *in.copy = cmp.Or(u.Sent[Model{m.Address, true}], u.Sent[m]); *in.copy == "" {
				*in.copy, err = u.hubModel(ctx, in.key, m, in.sha256)
			}
			if err == nil && u.Sent != nil && stock.Has(m.Address) { // other models go when a lease expires
				u.Sent[m] = *in.copy
			}
		case there || !location.Local(*in.at):
		case in.copy == nil:
			*in.at, err = u.dataset(ctx, in.key, *in.at)
		case npy.Named(*in.at):
			*in.at, err = u.featureFile(ctx, in.key, *in.at)
		default:
			*in.at, err = u.model(ctx, in.key, *in.at, in.sha256)
		}
		if err != nil {
			return nil, copies, fmt.Errorf("upload %s: %w", in.key, err)
		}
	}
	return &moved, copies, nil
}

func (u *Uploader) dataset(ctx context.Context, key, url string) (string, error) {
	from, err := buckets.Open(ctx, url)
	if err != nil {
		return "", err
	}
	d, err := dataset.Open(ctx, from)
	if errors.Is(err, storage.ErrNotFound) {
		u.missing(key, url)
		return url, nil
	}
	if err != nil {
		return "", err
	}
	names, err := d.Files(ctx)
	if err != nil {
		return "", err
	}
	return u.Images(ctx, key, from, names)
}

// Images is Files for a dataset or an archive of photographs.
func (u *Uploader) Images(ctx context.Context, key string, from storage.Bucket, names []string) (string, error) {
	own := *u
	if u.Samples {
		own.Notice = func(string) {}
	}
	return own.Files(ctx, key, from, names)
}

func (u *Uploader) hold(ctx context.Context, folder string) error {
	if u.Hold == nil {
		return nil
	}
	return u.Hold(ctx, folder)
}

func (u *Uploader) model(ctx context.Context, key, url, sha256 string) (string, error) {
	m, err := lookup.Open(ctx, url, weights.Options{SHA256: sha256, Bare: true})
	if errors.Is(err, storage.ErrNotFound) {
		u.missing(key, url)
		return url, nil
	}
	if err != nil {
		return "", err
	}
	names, err := m.AllFiles(ctx)
	if err != nil {
		return "", err
	}
	folder, err := u.Files(ctx, key, m.Folder, names)
	if err != nil || !strings.HasSuffix(location.Redact(url), "/"+m.File) {
		return folder, err
	}
	return location.Join(folder, m.File)
}

// featureFile uploads a teacher that is a file of features, with its names.
func (u *Uploader) featureFile(ctx context.Context, key, url string) (string, error) {
	from, names, err := featurefile.Locate(ctx, url)
	if errors.Is(err, storage.ErrNotFound) {
		u.missing(key, url+" and its names")
		return url, nil
	}
	if err != nil {
		return "", err
	}
	folder, err := u.Files(ctx, key, from, names)
	if err != nil {
		return "", err
	}
	return location.Join(folder, names[0])
}

func (u *Uploader) missing(key, url string) {
	u.Notice(fmt.Sprintf("warning: %s is not uploaded, because it is not on this machine; the workers must have %s", key, location.Redact(url)))
}

// hubModel uploads the files of a pinned model, which its address identifies. Unless all are there, it leaves out a text tower that is not needed.
func (u *Uploader) hubModel(ctx context.Context, key string, m Model, sha256 string) (string, error) {
	address := m.Address
	to, err := u.open(ctx, key, checksum.HubName(address, sha256))
	if err != nil {
		return "", err
	}
	defer to.close()
	if _, there := to.present[checksum.Source]; !there && !m.Text {
		if url, err := u.imageTower(ctx, key, address, sha256); url != "" || err != nil {
			return url, err
		}
	}
	for range 2 { // see folder.Put
		to.refused = nil
		if err := lookup.Copy(ctx, address, weights.Options{SHA256: sha256, Copy: to, Progress: pretrained.Lines(u.Notice)}); err != nil || to.refused == nil {
			return to.url, err
		}
	}
	return "", to.refused
}

// imageTower uploads a model without its text tower. The URL is "" if it has none.
func (u *Uploader) imageTower(ctx context.Context, key, address, sha256 string) (string, error) {
	folder, err := os.MkdirTemp("", "pupil-upload-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(folder)
	tower, err := dir.New(folder)
	if err != nil {
		return "", err
	}
	names, err := lookup.CopyImageTower(ctx, address, weights.Options{SHA256: sha256, Copy: tower, Bare: true, Progress: pretrained.Lines(u.Notice)})
	if names == nil || err != nil {
		return "", err
	}
	return u.Files(ctx, key, tower, names)
}

// Features uploads what this machine's cache has of the teacher's features of a job's images, to the store that the cluster's runs share.
func (u *Uploader) Features(ctx context.Context, s *job.Spec) error {
	if err := u.hold(ctx, wire.FeaturesFolder); err != nil {
		return err
	}
	bar := u.Meter("uploading features", "images")
	n, err := extract.Share(ctx, s, storage.Prefix(u.Client.Bucket(served.FilesPath), wire.FeaturesFolder), bar.Set)
	bar.Close()
	if n > 0 {
		u.Notice("uploaded the teacher's features of " + plural.Count(n, "image"))
	}
	return err
}
