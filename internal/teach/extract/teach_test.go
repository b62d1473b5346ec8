package extract_test

import (
	"bytes"
	"image/png"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/teach"
	"pupil/internal/teach/extract"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// newOptions has four labelled images of each fruit, five unlabelled apples and two unlabelled limes. Its twelve test images have their classes in
// another order, and three of them are limes that are labelled as apples.
func newOptions(t *testing.T) extract.Options {
	folder, _ := newTeacher(t)
	teststudent.Pack(t, filepath.Join(folder, "train"), fruit,
		slices.Concat(teststudent.Series(0, 4, fruit...), teststudent.Series(10, 5, "?=apple"), teststudent.Series(10, 2, "?=lime"))...)
	teststudent.Pack(t, filepath.Join(folder, "test"), []string{"lime", "apple", "banana"},
		slices.Concat(teststudent.Series(20, 3, fruit...), teststudent.Series(30, 3, "apple=lime"))...)
	return extract.Options{Folder: folder, Train: "train", Test: "test", Teacher: job.Teacher{Model: "teacher", Head: job.Head{Fit: true}}, DefaultSize: 28}
}

func featuresOf(t *testing.T, r *extract.Result) map[string][]float32 {
	all := map[string][]float32{}
	check(t, r.Features(func(sum string, features []float32) error {
		all[sum] = slices.Clone(features)
		return nil
	}))
	return all
}

func quiet(int, int) {}

func TestTeachSortsTheUnlabelledImages(t *testing.T) {
	o := newOptions(t)
	c := extract.TeachConfig{HeldOut: true, Sheet: filepath.Join(o.Folder, "caught.png"), Progress: quiet}
	r, err := o.Teach(t.Context(), c)
	check(t, err)
	want := []wire.ClassCount{{Class: "apple", Images: 5}, {Class: "banana"}, {Class: "lime", Images: 2}}
	if !slices.Equal(r.Classes, want) || r.Seen != 19 || r.Drawn != 2 || len(featuresOf(t, r)) != 19+12 {
		t.Errorf("%+v, with the features of %d images", r.Look, len(featuresOf(t, r)))
	}
	if _, err := png.Decode(bytes.NewReader(testfile.Read(t, c.Sheet))); err != nil {
		t.Errorf("the sheet: %v", err)
	}
}

func TestWorkersReportWhatTeachFinds(t *testing.T) {
	o := newOptions(t)
	for _, trial := range []bool{false, true} {
		c := extract.TeachConfig{Trial: trial, Sheet: filepath.Join(t.TempDir(), "here.png"), Progress: quiet}
		want, err := o.Teach(t.Context(), c)
		check(t, err)
		spec, err := o.Job(c)
		check(t, err)
		run, here := mem.New(), c.Sheet
		if _, err := extract.ReadReport(t.Context(), run, c); err == nil || !strings.Contains(err.Error(), "the workers' report") {
			t.Errorf("before the report: error %v", err)
		}
		j, err := setup.OpenWarm(t.Context(), spec, run, nil)
		check(t, err)
		check(t, extract.Reporter{}.Report(t.Context(), j, teach.ExtractConfig{Threads: 2}, wire.Pace{Images: 19, Seconds: 38}))
		c.Sheet = filepath.Join(t.TempDir(), "there.png")
		got, err := extract.ReadReport(t.Context(), run, c)
		check(t, err)
		if !slices.Equal(got.Classes, want.Classes) || got.Accuracy != want.Accuracy || got.Tried != want.Tried || got.Seconds != 2*float64(want.Seen) {
			t.Errorf("the workers report %+v, and one process %+v", got.Look, want.Look)
		}
		if trial {
			if got.Accuracy != 1 || got.Tried != 12 {
				t.Errorf("the trial gives %+v", got.Look)
			}
		} else if !maps.EqualFunc(featuresOf(t, got), featuresOf(t, want), slices.Equal) || !bytes.Equal(testfile.Read(t, c.Sheet), testfile.Read(t, here)) {
			t.Error("the workers have other features, or another sheet")
		}
	}
}

func TestExamine(t *testing.T) {
	o := newOptions(t)
	held, err := dataset.Open(t.Context(), testbucket.Folder(t, filepath.Join(o.Folder, "test")))
	check(t, err)
	learned := map[string]bool{dataset.Sum(teststudent.Fruit(t, "lime", 30)): true, dataset.Sum(teststudent.Fruit(t, "lime", 31)): true}
	for _, c := range []struct {
		learned       map[string]bool
		right, images int
	}{{nil, 9, 12}, {learned, 9, 10}} {
		g, err := o.Examine(t.Context(), extract.Exam{Held: held, Learned: c.learned, Fitted: 100, Scored: 100})
		check(t, err)
		if !g.Held || g.Own != nil || g.Images != c.images || g.Fitted == nil || int(*g.Fitted*float64(c.images)+0.5) != c.right {
			t.Errorf("%s; want %d right of %d", testfile.Marshal(t, g), c.right, c.images)
		}
	}
	if g, err := o.Examine(t.Context(), extract.Exam{Fitted: 100, Scored: 100}); err != nil || g.Held || g.Fitted != nil {
		t.Errorf("a head is scored on its own images: %+v, error %v", g, err)
	}
}

func TestIdentifyFollowsTheWeights(t *testing.T) {
	same, again, other := newOptions(t), newOptions(t), newOptions(t)
	teststudent.Write(t, filepath.Join(other.Folder, "teacher"), 2)
	var names []any
	for _, o := range []extract.Options{same, again, other} {
		name, err := o.Identify(t.Context())
		check(t, err)
		names = append(names, name)
	}
	if names[0] != names[1] || names[0] == names[2] {
		t.Errorf("a teacher, its copy and another are called %v", names)
	}
}
