package task

import (
	"context"
	"errors"

	"pupil/internal/learn/fewshot"
	"pupil/internal/net/graph"
	"pupil/storage/dataset"
)

// Dense is a task whose logits are a map, for which the student has a decoder. Its names are those of the classes.
type Dense interface {
	Task

	// Channels is the number of logits of a cell of the map.
	Channels(classes int) int
}

// Map is the logits of a whole image. Its cells cover the image evenly, whatever their ratios.
type Map struct {
	Rows, Columns, Channels int
	Values                  []float32 // [rows, columns, channels]

	Width, Height int // of the upright image, in its own pixels
}

// Cell returns the logits of one cell.
func (m *Map) Cell(row, column int) []float32 {
	return m.Values[(row*m.Columns+column)*m.Channels:][:m.Channels]
}

// Maps implements the parts of a Task that all Dense ones have alike.
type Maps struct{}

// Logits names the classes.
func (Maps) Logits(m dataset.Manifest) []string { return m.Classes }

// Follow changes nothing: package scene moves the labels with the views.
func (Maps) Follow(s dataset.Sample, _ View) (dataset.Sample, error) { return s, nil }

// FitHead fails: the head of such a task takes patches, not images.
func (Maps) FitHead(context.Context, *dataset.Dataset, []int, fewshot.Problem) (*Head, error) {
	return nil, errors.New("masks and boxes cannot be fitted to an image's pooled features; train a student for them")
}

// Blend takes the image's own answers, since no images are blended.
func (Maps) Blend(logits, own, _ []float32, _ float64) { copy(logits, own) }

// Readout is nil: each file format decodes a map with operations of its own.
func (Maps) Readout([]string, Calibration) *graph.Graph { return nil }
