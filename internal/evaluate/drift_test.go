package evaluate_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/data/site"
	"pupil/internal/evaluate"
	"pupil/internal/model"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
	"pupil/storage/location"
	"pupil/storage/mem"
)

// A run's student knows its home and its sites, whose images need no labels.
func TestRunLeavesSites(t *testing.T) {
	root, classes := t.TempDir(), []string{"apple", "banana"}
	url, err := location.FromPath(filepath.Join(root, "train"))
	if err != nil {
		t.Fatal(err)
	}
	w, err := dataset.NewWriter(testbucket.Open(t, url), dataset.WriterOptions{Classes: classes})
	for i := 0; i < 60 && err == nil; i++ {
		if name := fmt.Sprintf("%d.png", i); i%3 < 2 {
			err = w.Add(t.Context(), name, i%3, teststudent.Fruit(t, classes[i%3], uint64(i)))
		} else {
			err = w.Add(t.Context(), site.Mark("orchard", name), -1, teststudent.Fruit(t, "lime", uint64(i)))
		}
	}
	if err != nil || w.Close(t.Context()) != nil {
		t.Fatal(err)
	}
	j, folder := teststudent.JobIn(t, root, false)
	j.Spec.Dataset.Sites = "orchard"
	if _, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 1, Run: mem.New()}); err != nil {
		t.Fatal(err)
	}
	m, err := model.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	h, err := model.LoadHead(t.Context(), folder, model.HeadFile, m)
	if err != nil {
		t.Fatal(err)
	}
	p, err := m.OpenPredictor(t.Context(), h)
	if err != nil || p.Classifier.Sites == nil {
		t.Fatalf("there is no reference: %v", err)
	}
	for class, another := range map[string]bool{"apple": false, "lime": false, "plum": true} {
		var items []images.Item
		for seed := range uint64(40) {
			items = append(items, images.Of(class, -1, teststudent.Fruit(t, class, 200+seed)))
		}
		set := p.Classifier.Sites.NewSet()
		err := m.Stream(t.Context(), images.FromItems(nil, items...), model.StreamConfig{}, func(r model.Result) error {
			set.Add(r.Pooled)
			return nil
		})
		if err != nil || set.Shift() > 1 != another {
			t.Errorf("%d images of %s have the shift %.2f, %v", set.Count(), class, set.Shift(), err)
		}
	}
	h.Fitted = model.NewKnown([]string{dataset.Sum(nil)})
	if p, err = m.OpenPredictor(t.Context(), h); err != nil || p.Classifier.Sites != nil {
		t.Errorf("a head that was fitted to other images has the reference, %v", err)
	}
}
