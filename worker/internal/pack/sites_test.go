package pack_test

import (
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testbucket"
	"pupil/storage"
)

// atSite counts a dataset's images from a site: the unlabelled ones, and then those of each class.
func atSite(t *testing.T, d *dataset.Dataset, name string) []int {
	names, err := d.Names(t.Context())
	labels, other := d.Labels(t.Context())
	if err != nil || other != nil {
		t.Fatal(err, other)
	}
	counts := make([]int, 1+len(d.Manifest().Classes))
	for i, image := range names {
		if site.Of(image) == name {
			counts[labels[i]+1]++
		}
	}
	return counts
}

func TestSites(t *testing.T) {
	home, north, south := t.TempDir(), filepath.Join(t.TempDir(), "north gate"), t.TempDir()
	writeImages(t, home, map[string]int{"train/cat": 10, "train/dog": 10, "test/dog": 3})
	writeImages(t, north, map[string]int{"unlabelled": 400})
	writeImages(t, south, map[string]int{"cat": 20, "dog": 30, "unlabelled": 100})
	pack := func(purpose, withheld string) packing {
		p := newPacking(t, home)
		p.spec.Pack.For, p.spec.Pack.Withheld = purpose, withheld
		p.spec.Pack.AddSite(job.PackSite{Name: "north", URL: testbucket.Folder(t, north).URL()})
		p.spec.Pack.AddSite(job.PackSite{Name: "south", URL: testbucket.Folder(t, south).URL()})
		if _, err := p.work(t, append(subset.All(18), wire.Gather)...); err != nil {
			t.Fatal(err)
		}
		return p
	}
	plan, whole, partly := pack(job.PackForPlan, ""), pack(job.PackForTrain, ""), pack(job.PackForTrain, "north")
	if got, want := plan.report(t).Sites, []wire.PackedSite{{Name: "north", Train: 350, Unlabelled: 350, HeldOut: 50}, {Name: "south", Train: 125, Unlabelled: 100, HeldOut: 25}}; !slices.Equal(got, want) {
		t.Errorf("the plan counts %v, want %v", got, want)
	}
	sample, err := dataset.Open(t.Context(), storage.Prefix(plan.run, wire.SampleFolder))
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		in                 *dataset.Dataset
		home, north, south []int
	}{
		"sample":   {sample, []int{0, 10, 10}, []int{200, 0, 0}, []int{100, 10, 15}},
		"train":    {whole.open(t, "train"), []int{0, 10, 10}, []int{350, 0, 0}, []int{100, 10, 15}},
		"test":     {whole.open(t, "test"), []int{0, 0, 3}, []int{50, 0, 0}, []int{0, 10, 15}},
		"withheld": {partly.open(t, "train"), []int{0, 10, 10}, []int{0, 0, 0}, []int{100, 10, 15}},
	} {
		got := [][]int{atSite(t, c.in, ""), atSite(t, c.in, "north"), atSite(t, c.in, "south")}
		if want := [][]int{c.home, c.north, c.south}; !slices.EqualFunc(got, want, slices.Equal) {
			t.Errorf("%s has %v, want %v", name, got, want)
		}
	}
	all, err := refit.Checksum(t.Context(), whole.open(t, "test"))
	if rest, _ := refit.Checksum(t.Context(), partly.open(t, "test")); err != nil || rest != all {
		t.Errorf("withholding a site changes the held-out images: %v", err)
	}
}
