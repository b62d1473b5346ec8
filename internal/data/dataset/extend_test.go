package dataset_test

import (
	"errors"
	"math"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/tools/testfile"
	"pupil/storage/mem"
)

// Only the shard with a relabelled image is packed again.
func TestImportOnBase(t *testing.T) {
	ctx, first, second := t.Context(), mem.New(), mem.New()
	images, labels := testfile.IDXFiles(t, 30)
	s, err := intake.OpenSource(ctx, images, source.Options{Labels: labels})
	if err != nil {
		t.Fatal(err)
	}
	old, _, packing := dataset.Import(ctx, first, s, dataset.ImportOptions{ShardSize: 10})
	base, err := dataset.Open(ctx, first)
	if err == nil {
		s, err = base.Source(ctx)
	}
	if err = errors.Join(packing, err); err != nil {
		t.Fatal(err)
	}
	s.Images[15].Label, s.Classes = len(s.Classes), append(s.Classes, "new")
	packed := 0
	m, _, packing := dataset.Import(ctx, second, s, dataset.ImportOptions{Base: base, Progress: func(int, int) { packed++ }})
	d, err := dataset.Open(ctx, second)
	if err = errors.Join(packing, err); err != nil {
		t.Fatal(err)
	}
	if packed != 10 || m.Count != 30 || m.Shards[1].SHA256 != old.Shards[2].SHA256 || math.Abs(m.Mean[0]-old.Mean[0]) > 0.05 {
		t.Errorf("packed %d images into %+v, from %+v", packed, m, old)
	}
	got := map[string]int{}
	for i := range d.Count() {
		sample, data, err := d.Sample(ctx, i)
		if err != nil {
			t.Fatal(err)
		}
		got[dataset.Sum(data)] = sample.Label + 1
	}
	for _, image := range s.Images {
		if got[image.Stamp] != image.Label+1 {
			t.Errorf("%s has the label %d, want %d", image.Name, got[image.Stamp]-1, image.Label)
		}
	}
}
