//go:build slow && !race

package evaluate_test

import (
	"path/filepath"
	"testing"

	"pupil/internal/data/images"
	"pupil/internal/evaluate"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// A run leaves a detector with its classifier, whether that is a head or the student's own, and whether or not images are held out.
func TestRunLeavesDetector(t *testing.T) {
	for _, own := range []bool{false, true} {
		root := t.TempDir()
		classes := []string{"apple", "banana"}
		teststudent.Pack(t, filepath.Join(root, "train"), classes, teststudent.Series(0, 30, classes...)...)
		teststudent.Pack(t, filepath.Join(root, "test"), classes, teststudent.Series(100, 12, classes...)...)
		j, folder := teststudent.JobIn(t, root, !own)
		if own {
			s := j.Student.NewState()
			j.Student.Init(s, 1)
			if err := nn.SaveFolder(t.Context(), folder, j.Student, s, j.StudentConfig, nil); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 1, Run: mem.New()}); err != nil {
			t.Fatal(err)
		}
		m, err := model.Load(t.Context(), folder)
		if err != nil {
			t.Fatal(err)
		}
		c, err := m.Present(t.Context())
		if err == nil && own {
			c.Detector, err = m.OwnDetector(t.Context())
		}
		if err != nil || c.Own() != own || c.Detector == nil {
			t.Fatalf("own %v: %+v, %v", own, c, err)
		}
		for class, want := range map[string][2]int{"apple": {0, 4}, "plum": {20, 20}} {
			var items []images.Item
			for seed := range uint64(20) {
				items = append(items, images.Of(class, -1, teststudent.Fruit(t, class, 200+seed)))
			}
			f, err := m.Collect(t.Context(), images.FromItems(nil, items...), model.StreamConfig{})
			refused := 0
			for i := range f.Labels {
				if *c.Novelty(f.Row(i)) > 1 {
					refused++
				}
			}
			if err != nil || refused < want[0] || refused > want[1] {
				t.Errorf("own %v: %d of 20 images of %s are refused, %v", own, refused, class, err)
			}
		}
	}
}
