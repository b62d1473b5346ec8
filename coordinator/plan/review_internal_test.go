package plan

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/splitname"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

// torn counts the groups of images that are both held out and trained on. groups has them by their sums.
func torn(t *testing.T, m *stages, groups map[string]int) int {
	t.Helper()
	held, both := map[int]bool{}, map[int]bool{}
	for _, sum := range m.sums(splitname.Test) {
		held[groups[sum]] = true
	}
	for _, sum := range m.sums(splitname.Train) {
		if held[groups[sum]] {
			both[groups[sum]] = true
		}
	}
	return len(both)
}

// stored is the review that a run would find.
func stored(t *testing.T, m *stages) dataset.Review {
	t.Helper()
	r, err := m.open(splitname.Train).Review(t.Context(), m.open(splitname.Test))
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
		m := packed(t, Config{Pictures: root})
		made := m.reviewed()
		if r := stored(t, m); torn(t, m, groups) > 0 || made.HeldOut != held || !r.InSeries || r.Leaked > 0 || !strings.Contains(fmt.Sprint(made.Findings), "series") {
			t.Errorf("%d clips: %d on both sides, %+v, %+v", clips, torn(t, m, groups), r, made)
		}
	}
}

// TestLearnedSeriesAreMeasuredToo: where many images seem to be in series, some of the held-out ones are of those that stay in training.
func TestLearnedSeriesAreMeasuredToo(t *testing.T) {
	root, groups := t.TempDir(), map[string]int{}
	for i := range 8 * 60 {
		data := testscene.View{Scene: i / 8, X: 0.05 * float64(i%8), Side: 32}.PNG(t)
		testfile.Write(t, filepath.Join(root, fmt.Sprint(i/8%2), fmt.Sprintf("part%03d.png", i)), data)
		groups[dataset.Sum(data)] = i / 8
	}
	m := packed(t, Config{Pictures: root})
	made, trained := m.reviewed(), map[int]bool{}
	for _, sum := range m.sums(splitname.Train) {
		trained[groups[sum]] = true
	}
	r := stored(t, m)
	if len(r.Familiar) < 30 || made.HeldOut-len(r.Familiar) < 80 || len(r.Series) < 10 || slices.ContainsFunc(r.Familiar, func(sum string) bool { return !trained[groups[sum]] }) {
		t.Errorf("of %d held-out images, %d are familiar, and %d series have several", made.HeldOut, len(r.Familiar), len(r.Series))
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
		m := packed(t, Config{Pictures: root})
		m.d.teacher = teaching{look: &wire.Look{Images: 64, Seen: seen}, trials: make([]Trial, 2), head: true}
		testfile.Write(t, m.work.path(wire.FeaturesFolder+"/pack"), []byte{0})
		m.d.teacher.features = func(take func(string, []float32) error) (err error) {
			for sum, row := range rows {
				err = errors.Join(err, take(sum, row))
			}
			return err
		}
		made := m.reviewed()
		r := stored(t, m)
		if (torn(t, m, groups) == 0) != whole || (r.Leaked == 0) != whole || r.ChoseTeacher != whole || !r.InSeries || r.Alike <= r.Scenes || made.HeldOut != 16 || made.Train != 64 {
			t.Errorf("%d seen: %d scenes on both sides, %+v, %+v", seen, torn(t, m, groups), r, made)
		}
		if _, err := os.Stat(m.work.path(wire.FeaturesFolder)); err == nil {
			t.Error("the features stay in the job's folder")
		}
	}
}

// TestFewLabelsAreAllLearned: once there is a teacher to cross-validate with, unless the user wants a hold-out.
func TestFewLabelsAreAllLearned(t *testing.T) {
	for share, held := range map[float64]int{0: 0, 0.2: 4} {
		m := packed(t, Config{Pictures: album(t, map[string][2]int{"a": {0, 10}, "b": {10, 20}}), HoldOut: share})
		if m.d.split.test.images != 4 {
			t.Fatalf("without a teacher: %+v", m.d.split)
		}
		m.d.teacher.head = true
		m.split()
		if s := m.d.split; s.test.images != held || s.train.images != 20-held || (s.test.place == "") != (held == 0) || (s.drawn == "") != (held == 0) {
			t.Errorf("--hold-out %v: %+v", share, s)
		}
	}
}
