package newjob

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
	"pupil/storage/dataset"
)

// torn counts the groups of images that are both held out and trained on. groups has them by their sums.
func torn(t *testing.T, m *maker, groups map[string]int) int {
	t.Helper()
	held, both := map[int]bool{}, map[int]bool{}
	for _, sum := range sums(t, filepath.Join(m.work, dataset.SplitTest)) {
		held[groups[sum]] = true
	}
	for _, sum := range sums(t, filepath.Join(m.work, dataset.SplitTrain)) {
		if held[groups[sum]] {
			both[groups[sum]] = true
		}
	}
	return len(both)
}

// stored is the review that a run would find.
func stored(t *testing.T, m *maker) dataset.Review {
	t.Helper()
	train, err := m.packed(t.Context(), dataset.SplitTrain)
	if err != nil {
		t.Fatal(err)
	}
	test, err := m.packed(t.Context(), dataset.SplitTest)
	if err != nil {
		t.Fatal(err)
	}
	r, err := train.Review(t.Context(), test)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestClipsAreHeldOutWhole: also where one is far more than the share that is wanted.
func TestClipsAreHeldOutWhole(t *testing.T) {
	for clips, held := range map[int]int{10: 16, 6: 16} {
		root, groups := t.TempDir(), map[string]int{}
		for i := range 8 * clips {
			data := testscene.View{Scene: i / 8, X: 0.05 * float64(i%8), Side: 32}.PNG(t)
			testfile.Write(t, filepath.Join(root, fmt.Sprint(i/8%2), fmt.Sprintf("clip%d_frame%d.png", i/8, i%8)), data)
			groups[dataset.Sum(data)] = i / 8
		}
		m, w := pack(t, root)
		if err := m.review(t.Context(), &w); err != nil {
			t.Fatal(err)
		}
		if r := stored(t, m); torn(t, m, groups) > 0 || w.Pictures.Held != held || !r.InSeries || r.Leaked > 0 || !strings.Contains(fmt.Sprint(m.result.Findings), "series") {
			t.Errorf("%d clips: %d on both sides, %+v, %+v", clips, torn(t, m, groups), r, m.result)
		}
	}
}

// TestScenesAreHeldOutWhole: series that only the teacher's features show change the split, if it has seen all images. Else the run is told of the leak.
func TestScenesAreHeldOutWhole(t *testing.T) {
	root, groups := t.TempDir(), map[string]int{}
	rows := map[string][]float32{}
	for i := range 80 {
		data, scene := testscene.View{Scene: i, Side: 32}.PNG(t), i%20
		testfile.Write(t, filepath.Join(root, fmt.Sprint(scene%2), fmt.Sprint(i, ".png")), data)
		groups[dataset.Sum(data)] = scene
		features, r := make([]float32, 32), random.New(random.PurposeTest, uint64(scene))
		for j := range features {
			features[j] = float32(r.Normal())
		}
		rows[dataset.Sum(data)] = features
	}
	for seen, whole := range map[int]bool{64: true, 60: false} {
		m, w := pack(t, root)
		m.result.Look, m.result.Trials, w.Head = &wire.Look{Images: 64, Seen: seen}, make([]Trial, 2), true
		testfile.Write(t, filepath.Join(m.work, wire.FeaturesFolder, "pack"), []byte{0})
		m.features = func(take func(string, []float32) error) (err error) {
			for sum, row := range rows {
				err = errors.Join(err, take(sum, row))
			}
			return err
		}
		if err := m.review(t.Context(), &w); err != nil {
			t.Fatal(err)
		}
		r := stored(t, m)
		if (torn(t, m, groups) == 0) != whole || (r.Leaked == 0) != whole || r.ChoseTeacher != whole || !r.InSeries || r.Alike <= r.Scenes || w.Pictures.Held != 16 || m.result.Train != 64 {
			t.Errorf("%d seen: %d scenes on both sides, %+v, %+v", seen, torn(t, m, groups), r, m.result)
		}
		if _, err := os.Stat(filepath.Join(m.work, wire.FeaturesFolder)); err == nil {
			t.Error("the features stay in the job's folder")
		}
	}
}

// TestFewLabelsAreAllLearned: once there is a teacher to cross-validate with, unless the user wants a hold-out.
func TestFewLabelsAreAllLearned(t *testing.T) {
	for share, held := range map[float64]int{0: 0, 0.2: 4} {
		m, w := quiet(t, Config{Pictures: album(t, map[string][2]int{"a": {0, 10}, "b": {10, 20}}), HoldOut: share}, new([]string)), recipe.Requirements{}
		if err := m.pack(t.Context(), &w); err != nil || w.Pictures.Held != 4 {
			t.Fatalf("without a teacher: %+v, %v", w, err)
		}
		w.Head = true
		if err := m.split(t.Context(), &w); err != nil || w.Pictures.Held != held || m.result.Train != 20-held || (w.Test == "") != (held == 0) || (w.Refit == "") != (held == 0) {
			t.Errorf("--hold-out %v: %+v, %v", share, w, err)
		}
	}
}
