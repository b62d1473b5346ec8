package detector

import (
	"errors"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/scene"
)

// This file turns the output of a network for a letterboxed image into a Listed map.

// leastListed is the lowest score in such a map.
const leastListed = 0.001

// FromCandidates reads a table whose rows are a box in the input's pixels, with x first, and the scores of some classes.
func FromCandidates(c yolo.Convention, l yolo.Letterbox, table []float32, classes int) (*task.Map, error) {
	inPixels := false
	for row := range slices.Chunk(table, 4+classes) {
		if inPixels = inPixels || row[0] > 2; slices.Max(row[4:]) > 1+leastListed || slices.Min(row[4:]) < -leastListed {
			return nil, errors.New("the network's scores are not from 0 to 1, so it is not a plain detector; it can still teach through a file of its results")
		}
	}
	if !inPixels {
		return nil, errors.New("the network's boxes are not in pixels; export it to ONNX directly, or let it teach through a file of its results")
	}
	return listed(c, l, table, classes), nil
}

// FromLogits reads the map of a student's network, which has some stride.
func FromLogits(c yolo.Convention, l yolo.Letterbox, logits []float32, stride, classes int) *task.Map {
	cells := l.Input.Div(stride)
	m := &task.Map{Rows: cells.Y, Columns: cells.X, Channels: len(logits) / (cells.X * cells.Y), Values: logits}
	return listed(c, l, boxes.Candidates(m, stride, classes, leastListed), classes)
}

func listed(c yolo.Convention, l yolo.Letterbox, table []float32, classes int) *task.Map {
	var all []boxes.Found
	for row := range slices.Chunk(table, 4+classes) {
		best := vector.Argmax(row[4:])
		for class, score := range row[4:] {
			if score >= leastListed && (class == best || c.EveryClass) {
				all = append(all, boxes.Found{Class: class, Score: float64(min(score, 1)), Box: candidateBox(c, l, row)})
			}
		}
	}
	if boxes.Rank(all); c.ClipsFirst {
		all = clipped(all)
	}
	suppression := boxes.Suppression{Overlap: c.Overlap, AcrossClasses: c.AcrossClasses}
	if c.Inclusive {
		suppression.Wider, suppression.Higher = 1/float64(l.Image.X), 1/float64(l.Image.Y)
	}
	if c.EndToEnd {
		all = clipped(boxes.First(all, c.Most))
	} else {
		all = clipped(suppression.Apply(all))
	}
	return &task.Map{Listed: true, Most: c.Most, Rows: 1, Columns: len(all), Channels: boxes.ListWidth, Values: boxes.List(all), Width: l.Image.X, Height: l.Image.Y}
}

// candidateBox returns a candidate's box as fractions of the image.
func candidateBox(c yolo.Convention, l yolo.Letterbox, row []float32) target.Rect {
	left, top := float64(l.Window.Min.X), float64(l.Window.Min.Y)
	x, y, w, h := float64(row[0])-left, float64(row[1])-top, float64(row[2]/2), float64(row[3]/2)
	box := target.Rect{x - w, y - h, x + w, y + h}
	if c.EndToEnd {
		box = target.Rect{x, y, float64(row[2]) - left, float64(row[3]) - top}
	}
	if c.TopLeft { // YOLOX ignores that the window's sides were rounded
		return box.Scaled(1/(l.Scale*float64(l.Image.X)), 1/(l.Scale*float64(l.Image.Y)))
	}
	return box.Scaled(1/float64(l.Window.Dx()), 1/float64(l.Window.Dy()))
}

// clipped cuts boxes to the image, and drops those that lie outside.
func clipped(all []boxes.Found) []boxes.Found {
	for i, f := range all {
		all[i].Box = f.Box.Within(scene.Whole)
	}
	return slices.DeleteFunc(all, func(f boxes.Found) bool { return f.Box.Area() == 0 })
}
