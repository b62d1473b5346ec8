package pack_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image"
	"image/png"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/source"
	"pupil/internal/data/splitname"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/dir"
	"pupil/storage/mem"
	"pupil/worker/internal/pack"
)

func writeImages(t *testing.T, folder string, counts map[string]int) {
	n := 0
	for _, class := range []string{"cat", "dog", "unlabelled", "train/cat", "train/dog", "test/cat", "test/dog", "val/cat"} {
		for i := range counts[class] {
			n++
			var data bytes.Buffer
			if err := png.Encode(&data, &image.Gray{Pix: []uint8{uint8(n), uint8(n >> 8)}, Stride: 2, Rect: image.Rect(0, 0, 2, 1)}); err != nil {
				t.Fatal(err)
			}
			testfile.Write(t, filepath.Join(folder, class, fmt.Sprintf("%03d.png", i)), data.Bytes())
		}
	}
}

// packing is a job, and where it writes.
type packing struct {
	spec *job.Spec
	run  storage.Bucket
	out  string
}

func newPacking(t *testing.T, images string) packing {
	spec, err := job.Decode(fmt.Appendf(nil, "{name: pack, dataset: {train: train, test: test}, pack: {images: %q}}", images), "job", nil)
	if err != nil {
		t.Fatal(err)
	}
	p := packing{spec, mem.New(), t.TempDir()}
	spec.Resolve(p.out)
	return p
}

// work does some shards, or wire.Gather, as a new worker.
func (p packing) work(t *testing.T, shards ...int) (packed int, err error) {
	worker, err := pack.Open(t.Context(), p.spec, p.run, 1)
	if err != nil {
		return 0, err
	}
	defer worker.Close()
	for _, shard := range shards {
		if shard == wire.Gather {
			err = errors.Join(err, worker.Finish(t.Context()))
		} else {
			err = errors.Join(err, worker.Shard(t.Context(), shard, func() { packed++ }))
		}
	}
	return packed, err
}

// open returns nil if there is no such split. It checks every byte.
func (p packing) open(t *testing.T, split string) *dataset.Dataset {
	b, err := dir.New(filepath.Join(p.out, split))
	if err != nil {
		t.Fatal(err)
	}
	d, err := dataset.Open(t.Context(), b)
	if errors.Is(err, storage.ErrNotFound) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	if s, err := d.Inspect(t.Context(), dataset.InspectOptions{Decode: true}); err != nil || len(s.Damaged)+len(s.Broken) > 0 {
		t.Fatalf("%+v, %v", s, err)
	}
	return d
}

func (p packing) report(t *testing.T) (r wire.Packed) {
	data, err := storage.ReadAll(t.Context(), p.run, wire.PackedName, 1<<20)
	if err = errors.Join(err, json.Unmarshal(data, &r)); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestAnyWorkersPackTheSameBytes(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"cat": 50, "dog": 50, "unlabelled": 10})
	testfile.Write(t, filepath.Join(images, "cat/000-broken.png"), []byte("\x89PNG\r\n\x1a\n"))
	one, many := newPacking(t, images), newPacking(t, images)
	if _, err := one.work(t, 0, 1, 2, 3, wire.Gather); err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, shards := range [][]int{{3, 9}, {1, 3}, {2, 0, 1}, {wire.Gather, wire.Gather}, {wire.Gather}} {
		packed, err := many.work(t, shards...)
		if total += packed; err != nil {
			t.Fatal(err)
		}
	}
	train, test := many.open(t, "train"), many.open(t, "test")
	if train.Digest() != one.open(t, "train").Digest() || test.Digest() != one.open(t, "test").Digest() || total != 111 {
		t.Errorf("other bytes, or %d images were read; want 111", total)
	}
	labels, _ := train.Labels(t.Context())
	unlabelled := len(slices.DeleteFunc(labels, func(l int) bool { return l >= 0 }))
	if r := many.report(t); train.Count() != 90 || unlabelled != 10 || test.Count() != 20 || len(r.LeftOut) != 1 || !r.HeldOut || r.Split != "" {
		t.Errorf("%d to train on, %d unlabelled, %d held out; %+v", train.Count(), unlabelled, test.Count(), r)
	}
}

func TestWhatIsHeldOut(t *testing.T) {
	for name, x := range map[string]struct {
		counts map[string]int
		held   int
		split  string
	}{
		"the user's split": {map[string]int{"train/cat": 5, "train/dog": 5, "test/cat": 3, "test/dog": 4}, 7, splitname.Test},
		"few labels":       {map[string]int{"cat": 5, "dog": 5, "unlabelled": 9}, 0, ""},
	} {
		images := t.TempDir()
		writeImages(t, images, x.counts)
		p := newPacking(t, images)
		if _, err := p.work(t, 0, wire.Gather); err != nil {
			t.Fatal(err)
		}
		if r, test := p.report(t), p.open(t, "test"); r.Split != x.split || r.HeldOut != (x.held > 0) || r.HeldOut && test.Count() != x.held {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestGroups(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"cat": 50, "dog": 50, "unlabelled": 50})
	p := newPacking(t, images)
	p.spec.Pack.Groups = `(\d)\.png`
	if _, err := p.work(t, append(subset.All(10), wire.Gather)...); err != nil {
		t.Fatal(err)
	}
	train, test := p.open(t, "train"), p.open(t, "test")
	if r, err := train.Review(t.Context(), test); err != nil || !r.Grouped || r.Shared > 0 || train.Count() != 120 || test.Count() != 20 {
		t.Errorf("%d and %d images: %+v, %v", train.Count(), test.Count(), r, err)
	}
	p.spec.Pack.Groups = "patient"
	if _, err := p.work(t); !errors.Is(err, source.ErrNoGroups) {
		t.Errorf("without a table: %v", err)
	}
}

func TestValidationSplit(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"train/cat": 5, "train/dog": 5, "val/cat": 3, "test/dog": 4})
	plan, whole := newPacking(t, images), newPacking(t, images)
	plan.spec.Pack.For, whole.spec.Dataset.Validation = job.PackForPlan, whole.spec.Dataset.Test+"-val"
	for _, p := range []packing{plan, whole} {
		if _, err := p.work(t, 0, wire.Gather); err != nil {
			t.Fatal(err)
		}
	}
	if got := []int{plan.report(t).Validation, whole.open(t, "test-val").Count(), whole.open(t, "test").Count()}; !slices.Equal(got, []int{3, 3, 4}) {
		t.Errorf("the planned, validation and test images number %v", got)
	}
}

func TestImagesMustNotChange(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"cat": 30, "dog": 30})
	p := newPacking(t, images)
	if _, err := p.work(t, 0); err != nil {
		t.Fatal(err)
	}
	writeImages(t, images, map[string]int{"cat": 31})
	if _, err := p.work(t, 1, wire.Gather); !errors.Is(err, dataset.ErrChanged) {
		t.Errorf("error %v", err)
	}
}

func TestPacksTheJobsTask(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"train/cat": 3, "train/dog": 2, "test/dog": 1})
	p := newPacking(t, images)
	p.spec.Pack.Task = "tags"
	if _, err := p.work(t, 0, wire.Gather); err != nil {
		t.Fatal(err)
	}
	for split, want := range map[string][]int{"train": {3, 2}, "test": {0, 1}} {
		d := p.open(t, split)
		s, err := d.Inspect(t.Context(), dataset.InspectOptions{})
		if err != nil || d.Manifest().Task != "tags" || !slices.Equal(s.Labels, want) {
			t.Errorf("%s: task %q, %+v, %v; want the counts %v", split, d.Manifest().Task, s, err, want)
		}
	}
}

// TestPlanThenTrain: a plan sees the counts and the held-out images that the training run then packs, but reads only a sample of the others.
func TestPlanThenTrain(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"cat": 400, "dog": 200, "unlabelled": 150})
	plan, whole := newPacking(t, images), newPacking(t, images)
	plan.spec.Pack.For, whole.spec.Pack.For = job.PackForPlan, job.PackForTrain
	shards := append(subset.All(24), wire.Gather)
	read, err := plan.work(t, shards...)
	if want := (wire.Census{Train: 630, HeldOut: 120, Classes: []int{320, 160}}); err != nil || read != 620 || !reflect.DeepEqual(*plan.report(t).Census, want) {
		t.Fatalf("%d images were read, and the census is %+v: %v", read, plan.report(t).Census, err)
	}
	if done, err := pack.Done(t.Context(), whole.spec); done || err != nil {
		t.Fatalf("before the packing: %t, %v", done, err)
	}
	if _, err := whole.work(t, shards...); err != nil || whole.open(t, "train").Count() != 630 {
		t.Fatal(err)
	}
	planned, _ := refit.Checksum(t.Context(), plan.open(t, "test"))
	packed, _ := refit.Checksum(t.Context(), whole.open(t, "test"))
	if done, err := pack.Done(t.Context(), whole.spec); !done || err != nil || planned != packed {
		t.Errorf("after the packing: %t, %v; the held-out images have the checksums %s and %s", done, err, planned, packed)
	}

	other, own := newPacking(t, images), plan.open(t, "train").Digest()
	other.spec.Pack.For, other.spec.Dataset.Test = job.PackForTrain, plan.spec.Dataset.Train
	if read, err := other.work(t, shards...); err != nil || read != 630 || plan.open(t, "train").Digest() != own {
		t.Errorf("a dataset that exists must stay: %d images were read, %v", read, err)
	}
}

func TestUpdateKeepsLargeImagesAndASingleClass(t *testing.T) {
	images := t.TempDir()
	writeImages(t, images, map[string]int{"cat": 2, "unlabelled": 2})
	var large bytes.Buffer
	if err := png.Encode(&large, image.NewGray(image.Rect(0, 0, 3*imagefile.Side, 3*imagefile.Side))); err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, filepath.Join(images, "cat/large.png"), large.Bytes())
	p := newPacking(t, images)
	p.spec.Pack.For, p.spec.Pack.HoldOut = job.PackForUpdate, -1
	if _, err := p.work(t, 0, wire.Gather); err != nil {
		t.Fatal(err)
	}
	if sums, err := p.open(t, "train").Sums(t.Context()); len(sums) != 5 || !slices.Contains(sums, dataset.Sum(large.Bytes())) {
		t.Errorf("%q, %v", sums, err)
	}
}
