package detector

import (
	"errors"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/scene"
)

// FromCandidates returns the Listed map of a table whose rows are a centre and a size in pixels, with x first, and the scores of some classes. The image
// fills a window of those pixels. Each row has only its best class.
func FromCandidates(table []float32, classes int, window target.Rect) (*task.Map, error) {
	const least, highest = 0.001, 1.001 // scores
	var all []boxes.Found
	inPixels := false
	for row := range slices.Chunk(table, 4+classes) {
		score := slices.Max(row[4:])
		if inPixels = inPixels || row[0] > 2; score > highest || slices.Min(row[4:]) < -least {
			return nil, errors.New("the network's scores are not from 0 to 1, so it is not a plain detector; it can still teach through a file of its results")
		}
		x, y, w, h := float64(row[0])-window[0], float64(row[1])-window[1], float64(row[2]/2), float64(row[3]/2)
		box := target.Rect{x - w, y - h, x + w, y + h}.Scaled(1/(window[2]-window[0]), 1/(window[3]-window[1])).Within(scene.Whole)
		if score >= least && box.Area() > 0 {
			all = append(all, boxes.Found{Class: slices.Index(row[4:], score), Score: float64(min(score, 1)), Box: box})
		}
	}
	if !inPixels {
		return nil, errors.New("the network's boxes are not in pixels; export it to ONNX directly, or let it teach through a file of its results")
	}
	all = boxes.Distinct(all)
	return &task.Map{Listed: true, Rows: 1, Columns: len(all), Channels: boxes.ListWidth, Values: boxes.List(all)}, nil
}
