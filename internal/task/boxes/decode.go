package boxes

import (
	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// How a map becomes boxes. Exported files do the same.
const (
	// Overlap is the IoU above which the weaker of two boxes of a class is dropped.
	Overlap = 0.5

	// Threshold is the score from which a box counts, unless the student was calibrated.
	Threshold = 0.4
)

// Found is an object in a map.
type Found struct {
	Class int
	Score float64
	Box   target.Rect // as fractions of the image, and within it
}

// Decode returns the objects that have at least some score in a map for so many classes, the highest first.
func Decode(m *task.Map, classes int, least float64) []Found {
	if m.Listed {
		return First(Listed(m.Values, least), m.Most)
	}
	layout, bound := anchor.ByChannels(m.Channels, classes), float32(elementary.Log(least/(1-least))-anchor.Prior)
	width, points := layout.Width(classes), len(layout.Points)
	var all []Found
	for i := range m.Rows * m.Columns * points {
		logits, point, objectness := m.Values[i*width:][:width], layout.Points[i%points], 1.0
		if layout.Objectness {
			if objectness = sigmoid(float64(logits[width-1])); objectness < least {
				continue
			}
		}
		for class, z := range logits[:classes] {
			if z < bound {
				continue
			}
			row, column := point.In(i/points/m.Columns, i/points%m.Columns)
			box := boxOf(logits[classes:], row, column).Scaled(1/float64(m.Columns*point.Split), 1/float64(m.Rows*point.Split)).Within(scene.Whole)
			if score := objectness * sigmoid(float64(z)+anchor.Prior); box.Area() > 0 && (score >= least || !layout.Objectness) {
				all = append(all, Found{class, score, box})
			}
		}
	}
	return Distinct(all)
}

// boxOf returns an anchor's box, in cells of its level.
func boxOf(v []float32, row, column int) target.Rect {
	half := func(logarithm float32) float64 {
		return float64(anchor.Unit / 2 * elementary.Exp(float64(min(max(logarithm, -8), 8))))
	}
	y, x := float64(row)+0.5+float64(anchor.Unit*float64(v[0])), float64(column)+0.5+float64(anchor.Unit*float64(v[1]))
	h, w := half(v[2]), half(v[3])
	return target.Rect{x - w, y - h, x + w, y + h}
}

// Candidates returns a row for each anchor of a map that may reach some score: its box's centre and size in the input's pixels, and its classes' scores.
func Candidates(m *task.Map, stride, classes int, least float64) (table []float32) {
	layout := anchor.ByChannels(m.Channels, classes)
	width, points := layout.Width(classes), len(layout.Points)
	for i := range m.Rows * m.Columns * points {
		logits, point, objectness := m.Values[i*width:][:width], layout.Points[i%points], 1.0
		if layout.Objectness {
			objectness = sigmoid(float64(logits[width-1]))
		}
		if objectness < least {
			continue
		}
		row, column := point.In(i/points/m.Columns, i/points%m.Columns)
		cell := float64(stride / point.Split)
		r := boxOf(logits[classes:], row, column).Scaled(cell, cell)
		table = append(table, float32(r[0]+r[2])/2, float32(r[1]+r[3])/2, float32(r.Width()), float32(r.Height()))
		for _, z := range logits[:classes] {
			table = append(table, float32(objectness*sigmoid(float64(z)+anchor.Prior)))
		}
	}
	return table
}

func sigmoid(z float64) float64 { return 1 / (1 + elementary.Exp(-max(z, -700))) }
