package setup_test

import (
	"slices"
	"testing"

	"pupil/internal/data/images"
	"pupil/internal/job/setup"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/net/graph"
)

// fineTune opens a job that starts from the example's teacher.
func fineTune(t *testing.T, overrides ...string) (*setup.Job, *graph.State) {
	t.Helper()
	j, err := open(t, slices.Concat([]string{"teacher=null", "loss=[{name: cross_entropy}]", "student.init=fashion-teacher", "student.architecture=resnet10_cifar", "student.width=0.25"}, overrides)...)
	if err != nil {
		t.Fatal(err)
	}
	first, err := j.FirstWeights(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return j, first
}

func classifier(j *setup.Job, s *graph.State) []float32 {
	g := j.Student.Graph()
	return g.Maker(g.Value(graph.Logits)).Weight.Of(s.Params)
}

func TestOnlyANewClassifierStartsAtZero(t *testing.T) {
	zero := func(overrides ...string) bool {
		return !slices.ContainsFunc(classifier(fineTune(t, overrides...)), func(w float32) bool { return w != 0 })
	}
	if !zero("student.zero_classifier=true", "student.outputs=12") || zero("student.zero_classifier=true") || zero("student.outputs=12") {
		t.Error("student.zero_classifier must clear a new last layer, and nothing else may")
	}
}

func TestSolve(t *testing.T) {
	j, start := fineTune(t, "student.solve=300")
	clear(classifier(j, start))
	solve := func(threads int) *graph.State {
		j.Threads = threads
		solved, err := j.Solve(t.Context(), start, false)
		if err != nil {
			t.Fatal(err)
		}
		return solved
	}
	solved := solve(1)
	if !slices.Equal(solved.Params, solve(3).Params) {
		t.Error("the layer depends on the threads")
	}
	m, err := model.NewModel(j.Student, solved, j.StudentConfig)
	if err != nil {
		t.Fatal(err)
	}
	test, err := j.OpenTest(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	right := 0
	err = m.Stream(t.Context(), images.FromDataset(test, 200), model.StreamConfig{}, func(r model.Result) error {
		if vector.Argmax(r.Logits) == r.Label {
			right++
		}
		return nil
	})
	if err != nil || right < 170 {
		t.Errorf("the solved layer gets %d of 200 new images right: %v", right, err)
	}
	if clear(classifier(j, solved)); slices.ContainsFunc(classifier(j, start), func(w float32) bool { return w != 0 }) {
		t.Error("the trained weights have changed")
	}
}

func TestSolveLeavesOtherStudentsAlone(t *testing.T) {
	for _, override := range []string{"student.outputs=12", "student.integer=0.1"} {
		j, start := fineTune(t, "student.solve=300", override)
		if solved, err := j.Solve(t.Context(), start, false); solved != start || err != nil {
			t.Errorf("with %s, the weights have changed: %v", override, err)
		}
	}
}
