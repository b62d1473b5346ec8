package boxes

import (
	"fmt"
	"slices"

	"pupil/internal/kernel/vector"
	"pupil/internal/net/anchor"
	"pupil/internal/net/encode"
	"pupil/internal/task"
)

// Export gives the decoded boxes whose scores reach their classes' thresholds. Where a format has room for only one threshold, that is the lowest.
func (Task) Export(names []string, c task.Calibration) task.Export {
	const limit = 8
	thresholds := Thresholds(c, len(names))
	threshold := slices.Min(thresholds)
	e := task.Export{
		Outputs: []string{encode.Boxes, encode.Scores, encode.Classes}, NamesKey: encode.Classes, Threshold: threshold,
		Map:      encode.Map{Detector: &encode.Detector{Classes: len(names), Unit: anchor.Unit, Prior: anchor.Prior, Limit: limit, Overlap: Overlap, Threshold: float32(threshold)}},
		Metadata: map[string]string{"threshold": task.JSON(threshold), "output.scores": "of the boxes, the highest first; all reach the threshold"},
		Summary:  fmt.Sprintf("it gives the boxes whose score reaches %g; --threshold changes that", threshold),
		NoOpenCV: "OpenCV has no operator that suppresses overlapping boxes; export them for yolo, which leaves that to the program",
		Print: func(names string) string {
			return "names = " + names +
				"\nfor box, score, i in zip(boxes * (2 * image.size), scores, classes):  # x0, y0, x1, y1 in the image's pixels" +
				"\n    print(names[int(i)], score, *box)"
		},
		FetchLiteRT: func(all string) string {
			return "boxes, classes, scores, count = " + all + "\nboxes = boxes[: int(count), [1, 0, 3, 2]]"
		},
		MediaPipe: "ObjectDetector",
		Script:    "{ boxes, counts } = (await opened).predict", Show: "JSON.stringify(counts)",
	}
	if slices.Max(thresholds) > threshold {
		e.Thresholds, e.Map.Detector.Thresholds, e.Metadata["thresholds"] = thresholds, vector.Convert[float32](thresholds), task.JSON(thresholds)
		e.Summary = "it gives the boxes that reach their class's threshold (" + listThresholds(names, c) + "); --threshold changes that"
	}
	return e
}

// Agreement counts the boxes of each prediction that the other one has too.
func (Task) Agreement(a, b task.Prediction) task.Agreement {
	both := [][]Found{a.(Prediction).Found(), b.(Prediction).Found()}
	agreement := task.Agreement{Parts: len(both[0]) + len(both[1])}
	for side, found := range both {
		for _, f := range found {
			if slices.ContainsFunc(both[1-side], func(g Found) bool { return g.Class == f.Class && g.Box.IoU(f.Box) > Overlap }) {
				agreement.Same++
			}
		}
	}
	return agreement
}
