package evaluate_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
)

// packLabelled packs datasets of some names and sizes, with the labels of a task.
func packLabelled(t *testing.T, folder, task string, counts map[string]int) {
	classes := []string{"apple", "lime"}
	label := map[string]func(class int) dataset.Sample{
		"": func(class int) dataset.Sample { return dataset.Sample{Label: class} },
		target.Tags: func(class int) dataset.Sample {
			return dataset.Sample{Label: -1, Target: target.Tagging{Yes: classes[class : class+1]}.Encode()}
		},
		target.Boxes: func(class int) dataset.Sample {
			return dataset.Sample{Label: -1, Target: target.Objects{Boxes: []target.Box{{Class: classes[class], Box: target.Rect{0.1, 0.1, 0.9, 0.9}}}}.Encode()}
		},
	}[task]
	for name, count := range counts {
		w, err := dataset.NewWriter(testbucket.Open(t, system.FileURL(filepath.Join(folder, name))), dataset.WriterOptions{Task: task, Classes: classes})
		for i := 0; i < count && err == nil; i++ {
			sample := label(i % 2)
			sample.Name = fmt.Sprint(i, ".png")
			err = w.AddSample(t.Context(), sample, teststudent.Fruit(t, classes[i%2], uint64(100*count+i)))
		}
		if err != nil || w.Close(t.Context()) != nil {
			t.Fatal(err)
		}
	}
}
