package learned_test

import (
	"errors"
	"fmt"
	"image"
	"image/color"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/schema"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/mem"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// pack writes a dataset of three images, of which a number always gives the same.
func pack(t *testing.T, folder string, first int) *dataset.Dataset {
	b := testbucket.Folder(t, folder)
	w := must(dataset.NewWriter(b, dataset.WriterOptions{Classes: []string{"a"}}))
	for i := first; i < first+3; i++ {
		m := image.NewGray(image.Rect(0, 0, 8, 8))
		m.Set(0, 0, color.Gray{uint8(i)})
		check(t, w.AddSample(t.Context(), dataset.Sample{Name: fmt.Sprint(i, ".png")}, testfile.PNG(t, m)))
	}
	check(t, w.Close(t.Context()))
	return must(dataset.Open(t.Context(), b))
}

// oldRun writes a run whose refitted student has no File, and returns the images that it has learned.
func oldRun(t *testing.T, run, jobFolder, start string, first int) learned.Images {
	train, test := pack(t, filepath.Join(jobFolder, "train"), first), pack(t, filepath.Join(jobFolder, "test"), first+3)
	spec := must(job.Decode([]byte("name: a\ndataset: {train: train, test: test}\nepochs: 1\n"), "job.yaml", nil))
	spec.Student.Init = start
	spec.Resolve(jobFolder)
	p := learned.Provenance{Job: spec.Digest(), Dataset: train.Digest(), Refit: must(refit.Checksum(t.Context(), test))}
	testfile.Write(t, filepath.Join(run, wire.RecordName), testfile.Marshal(t, wire.Record{Digest: p.Job, Spec: spec}))
	testfile.Write(t, filepath.Join(run, "student", "config.json"), testfile.Marshal(t, map[string]any{"provenance": p}))
	testfile.Write(t, filepath.Join(run, "student", "model.safetensors"), []byte("weights"))
	return learned.NewImages(slices.Concat(must(train.Sums(t.Context())), must(test.Sums(t.Context()))))
}

func TestStudentsOfEarlierReleases(t *testing.T) {
	for name, c := range map[string]struct {
		job, from, to, student string
		replaced               bool // another run takes the old place
		want                   int
	}{
		"renamed":              {"p/b/job", "p/b", "p/c", "p/c/student", false, 12},
		"renamed and replaced": {"p/b/job", "p/b", "p/c", "p/c/student", true, 12},
		"moved with the rest":  {"p/b/job", "p", "q", "q/b/student", false, 12},
		"moved with its job":   {"p/data/job", "p", "q", "q/b/student", false, 12},
		"moved from its job":   {"p/data/job", "p/b", "c", "c/student", false, 12},
		"without its parent":   {"p/b/job", "p/a", "c", "p/b/student", false, 6},
		"without its images":   {"p/b/job", "p/b/job", "c", "p/b/student", false, 6},
		"alone":                {"p/b/job", "p/b/student", "c", "c", false, 0},
	} {
		root := t.TempDir()
		at := func(path string) string { return filepath.Join(root, path) }
		all := oldRun(t, at("p/a"), at("p/a/job"), "", 0).With(oldRun(t, at("p/b"), at(c.job), at("p/a/student"), 10))
		check(t, os.Rename(at(c.from), at(c.to)))
		if c.replaced {
			oldRun(t, at("p/b"), at(c.job), "", 20)
		}
		h := must(learned.Open(t.Context(), at(c.student)))
		if len(h.Images) != c.want || len(h.Images.Without(all)) > 0 || h.Incomplete != (c.want < len(all)) {
			t.Errorf("%s: %d images, want %d; incomplete: %t", name, len(h.Images), c.want, h.Incomplete)
		}
	}
}

func TestOfJobHasTheAncestors(t *testing.T) {
	root := t.TempDir()
	start, teacher := filepath.Join(root, "start"), filepath.Join(root, "teacher")
	want := oldRun(t, start, start, "", 0).With(oldRun(t, teacher, teacher, "", 10))
	spec := &job.Spec{Teacher: &job.Teacher{Model: system.FileURL(filepath.Join(teacher, "student"))}}
	spec.Student.Init = system.FileURL(filepath.Join(start, "student", "model.safetensors"))
	spec.Student.Renamed = []string{"cat=Bengal", "cat=Persian"}
	train := pack(t, filepath.Join(root, "train"), 20)
	h := must(learned.OfJob(t.Context(), mem.New(), spec, train))
	if want = want.With(learned.NewImages(must(train.Sums(t.Context())))); !slices.Equal(h.Images, want) || h.Incomplete || len(h.Classes) != 1 {
		t.Errorf("the history is %+v, want the images %v", h, want)
	}
	if !slices.Equal(h.Renamed, spec.Student.Renamed) {
		t.Errorf("the renamed classes are %q", h.Renamed)
	}
}

func TestAMillionImages(t *testing.T) {
	const n = 1_000_000
	sums := make([]string, n)
	for i := range sums {
		sums[i] = fmt.Sprintf("%016x", uint64(i)*0x9e3779b97f4a7c15)
	}
	folder := mem.New()
	check(t, learned.History{Images: learned.NewImages(sums)}.Write(t.Context(), folder))
	data := must(storage.ReadAll(t.Context(), folder, learned.File, 8*n+100))
	if h := must(learned.Decode(data)); len(h.Images) != n || !h.Images.Has(sums[n-1]) || h.Images.Has(dataset.Sum(nil)) || h.Images.Has("") {
		t.Errorf("%d images were read, or the wrong ones", len(h.Images))
	}
}

func TestDamagedHistory(t *testing.T) {
	for _, text := range []string{
		``, `{}`, `{"version":1}`, `{"version":1,"images":"AAAA"}`, `{"version":1,"images":"!"}`, `{"version":1,"images":"AAAAAAACAAAAAAAB"}`, `{"version":2}`,
	} {
		folder := mem.New()
		check(t, storage.WriteAll(t.Context(), folder, learned.File, []byte(text)))
		_, err := learned.Read(t.Context(), folder)
		if err == nil || !strings.Contains(err.Error(), learned.File) || errors.Is(err, schema.ErrNewer) != strings.Contains(text, "2") {
			t.Errorf("%s: error %v", text, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	f.Add([]byte(`{"version":1,"settings":["--small=true"],"images":"AAAAAAABAAAAAAAC"}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := learned.Decode(data)
		if err != nil {
			return
		}
		folder := mem.New()
		check(t, h.Write(t.Context(), folder))
		if again := must(learned.Read(t.Context(), folder)); !slices.Equal(again.Images, h.Images) || !slices.IsSorted(h.Images) {
			t.Errorf("%v was read again as %v", h.Images, again.Images)
		}
	})
}
