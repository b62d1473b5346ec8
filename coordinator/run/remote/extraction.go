package remote

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/plan"
	"pupil/internal/base/plural"
	"pupil/internal/base/usage"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/learn/feature"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// packedFolder is where the copy of the images is, in the storage of the run.
const packedFolder = "pictures"

// Extraction says how a cluster extracts features, without training.
type Extraction struct {
	Client       Client
	Network      feature.Spec
	Classes      []string // into which the images are classified by name; nil: they are not
	Descriptions classname.Descriptions
	Prompt       string
	Store        string // URL of the features; "": the cluster's usual one
	MaxWorkers   int    // 0: all idle ones
}

// Run extracts from a packed dataset where it is, or from a copy of other images. It returns the finished run and its storage.
func (x *Extraction) Run(ctx context.Context, images string) (*api.Run, storage.Bucket, error) {
	if url, d := openPacked(ctx, images); d != nil {
		if have := d.Manifest().Classes; x.Classes != nil && !slices.Equal(slices.Sorted(slices.Values(have)), slices.Sorted(slices.Values(x.Classes))) {
			return nil, nil, usage.Errorf("%s was packed with the classes %.200q; use the same --classes, or give the unpacked images",
				location.Redact(images), strings.Join(have, ","))
		}
		return x.execute(ctx, url, nil)
	}
	if InBucket(images) {
		return x.packFirst(ctx, images)
	}
	s, err := intake.OpenSource(ctx, images, source.Options{Labels: source.None})
	if err != nil {
		return nil, nil, usage.Mark(err)
	}
	defer s.Close()
	for _, note := range append(source.Unread(s.Others), s.Notes...) {
		x.Client.Notice("note: " + note)
	}
	s.Smaller(imagefile.Side) // as init does, so that its jobs find these features
	s.Classes = x.Classes
	return x.execute(ctx, "", s)
}

// packFirst has the workers pack the images of a bucket, and then extract from them.
func (x *Extraction) packFirst(ctx context.Context, images string) (*api.Run, storage.Bucket, error) {
	c := plan.Config{Pictures: images, Labels: source.None, Classes: x.Classes, HoldOut: -1}
	p, err := x.Client.Pack(ctx, RunName("pack"), c)
	if err != nil {
		return nil, nil, err
	}
	if left := p.Report.LeftOut; len(left) > 0 {
		x.Client.Notice(fmt.Sprintf("warning: %s left out, such as %s: %s", plural.Count(len(left), "image"), left[0].Origin, left[0].Reason))
	}
	r, run, err := x.execute(ctx, p.Train, nil)
	if err == nil {
		x.Client.Notice("the packed images stay on the cluster until coordinator delete " + r.Run)
	}
	return r, run, err
}

// openPacked returns nil if a place holds no packed dataset that can be read.
func openPacked(ctx context.Context, place string) (url string, d *dataset.Dataset) {
	url, err := location.FromPath(place)
	if err != nil {
		return "", nil
	}
	if b, err := buckets.Open(ctx, url); err == nil {
		d, _ = dataset.Open(ctx, b)
	}
	return url, d
}

// Features is check.Config.Remote.
func (x *Extraction) Features(ctx context.Context, n feature.Spec, images []dataset.Image) ([]float32, error) {
	s := &dataset.Source{Place: "the images", Images: slices.Clone(images)}
	for i := range s.Images { // of several classes, so their names may be equal
		s.Images[i].Name, s.Images[i].Label = fmt.Sprint(i, path.Ext(images[i].Name)), -1
	}
	x.Network = n
	_, run, err := x.execute(ctx, "", s)
	if err != nil {
		return nil, err
	}
	return readFeatures(ctx, run, len(images))
}

// readFeatures reads the features of a finished run, which must have so many rows.
func readFeatures(ctx context.Context, run storage.Bucket, rows int) ([]float32, error) {
	file, err := run.Get(ctx, wire.FeaturesName, 0, -1)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r, header := bufio.NewReader(file), make([]byte, wire.NPYHeader)
	if _, err := io.ReadFull(r, header); err != nil {
		return nil, fmt.Errorf("read %s: %w", wire.FeaturesName, err)
	}
	const widest = 1 << 16
	var have, width int
	_, shape, _ := strings.Cut(string(header), "'shape': ")
	if _, err := fmt.Sscanf(shape, "(%d, %d)", &have, &width); err != nil || have != rows || width < 1 || width > widest {
		return nil, fmt.Errorf("%s/%s does not contain the features of %s", run.URL(), wire.FeaturesName, plural.Count(rows, "image"))
	}
	features := make([]float32, rows*width)
	for row := range slices.Chunk(features, width) {
		if err := binary.Read(r, binary.LittleEndian, row); err != nil {
			return nil, fmt.Errorf("read %s: %w", wire.FeaturesName, err)
		}
	}
	return features, nil
}

// job returns the job that extracts from a packed dataset.
func (x *Extraction) job(ctx context.Context, train string) (*job.Spec, error) {
	n := x.Network
	found, err := lookup.Locate(ctx, n.Address, weights.Options{Progress: pretrained.Lines(x.Client.Notice)})
	if err != nil {
		return nil, usage.Errorf("--model: %w", err)
	}
	n.Address = cmp.Or(found.Pinned(), n.Address)
	prompt := ""
	if x.Classes != nil {
		prompt = x.Prompt
	}
	spec, err := extract.Job(n, cmp.Or(train, "."), x.Store, prompt)
	if err != nil {
		return nil, usage.Mark(err)
	}
	spec.Teacher.Head.Descriptions = x.Descriptions.String()
	here, err := os.Getwd()
	spec.Resolve(here)
	if train == "" { // to ask for the run's storage, any place that the cluster allows will do
		spec.Dataset.Train = spec.Teacher.Model
	}
	return spec, err
}

// execute submits the job for a packed dataset, or else for a source, and waits for its end.
func (x *Extraction) execute(ctx context.Context, packed string, s *dataset.Source) (r *api.Run, run storage.Bucket, err error) {
	in := api.Submission{Run: RunName("look"), MaxWorkers: x.MaxWorkers, DryRun: true}
	if in.Spec, err = x.job(ctx, packed); err != nil {
		return nil, nil, err
	}
	planned, err := x.Client.API.Submit(ctx, in)
	if err == nil {
		run, err = x.openRun(ctx, planned, s != nil)
	}
	if err != nil {
		return nil, nil, err
	}
	running := false
	in.DryRun = false
	if s != nil {
		copies := storage.Prefix(run, packedFolder)
		defer func() {
			if !running {
				err = errors.Join(err, removeAll(context.WithoutCancel(ctx), copies))
			}
		}()
		if in.Spec.Dataset.Train, err = location.Join(planned.Storage, packedFolder); err != nil {
			return nil, nil, err
		}
		if err := x.pack(ctx, s, copies); err != nil {
			return nil, nil, err
		}
	}
	if _, err := x.Client.Submit(ctx, in); err != nil {
		return nil, nil, err
	}
	if r, err = x.Client.Follow(ctx, in.Run); err != nil {
		running = true
		x.Client.Notice(fmt.Sprintf("no longer watching; the run continues in %s: coordinator watch %s, or coordinator cancel %[2]s", location.Redact(planned.Storage), in.Run))
		return nil, nil, err
	}
	if r.Phase != cluster.Finished {
		return nil, nil, fmt.Errorf("run %s %s: %s", r.Run, r.Phase, r.Reason)
	}
	return r, run, nil
}

// openRun opens a run's storage through the coordinators, unless images are to be written there.
func (x *Extraction) openRun(ctx context.Context, r *api.Run, writes bool) (storage.Bucket, error) {
	if !writes {
		return x.Client.Storage(r.Run), nil
	}
	return buckets.Open(ctx, r.Storage)
}

// pack copies images to where the workers read them, and reports those that it leaves out.
func (x *Extraction) pack(ctx context.Context, s *dataset.Source, to storage.Bucket) error {
	bar := x.Client.Meter("packing", "images")
	_, refused, err := dataset.Import(ctx, to, s, dataset.ImportOptions{KeepGoing: true, Progress: bar.Set})
	bar.Close()
	if len(refused) > 0 {
		x.Client.Notice(fmt.Sprintf("warning: %s left out, such as %s: %s", plural.Count(len(refused), "image"), refused[0].Origin, refused[0].Reason))
	}
	return err
}

func removeAll(ctx context.Context, b storage.Bucket) error {
	objects, err := b.List(ctx, "")
	for _, o := range objects {
		err = errors.Join(err, b.Delete(ctx, o.Key))
	}
	return err
}

// CopyObject replaces an object at a URL. Unlike storage.Copy it does not trust one of the same size.
func CopyObject(ctx context.Context, from storage.Bucket, url, key string) error {
	to, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	r, err := from.Get(ctx, key, 0, -1)
	if err != nil {
		return err
	}
	defer r.Close()
	return to.Put(ctx, key, r, -1)
}
