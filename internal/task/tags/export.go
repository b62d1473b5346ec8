package tags

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/net/encode"
	"pupil/internal/task"
)

// Export gives a score for each tag, and states the tags' thresholds.
func (t Task) Export(names []string, c task.Calibration) task.Export {
	thresholds := Thresholds(names, c)
	pairs := make([]string, min(len(names), len(thresholds))) // Check refuses unequal numbers, but may come later
	for k := range pairs {
		pairs[k] = fmt.Sprintf("%s %g", plain.Text(names[k]), thresholds[k])
	}
	return task.Export{
		Outputs: []string{encode.Scores}, NamesKey: t.Name(), Thresholds: thresholds,
		Metadata: map[string]string{
			"thresholds":    task.JSON(thresholds),
			"output.scores": "the probability of each tag, which applies if it reaches the tag's threshold",
		},
		Summary: "a tag applies if its score reaches its threshold: " + plain.Short(strings.Join(pairs, ", ")),
		Print: func(names string) string {
			return "names = " + names + "\nthresholds = " + task.JSON(thresholds) +
				"\nprint({name: float(score) for name, score, threshold in zip(names, scores, thresholds) if score >= threshold})"
		},
		MediaPipe: "ImageClassifier",
		Script:    "{ tags } = (await opened).predict", Show: `tags.join(", ")`,
	}
}

// Agreement compares the sets of tags.
func (Task) Agreement(a, b task.Prediction) task.Agreement {
	set := func(p task.Prediction) []string { return slices.Sorted(slices.Values(p.(Prediction).Tags)) }
	return task.Whole(slices.Equal(set(a), set(b)))
}
