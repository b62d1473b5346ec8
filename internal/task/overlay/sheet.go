package overlay

import (
	"context"
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"slices"

	"pupil/augment"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// CellSide is the longer side of a picture on a sheet.
const CellSide = 400

// mostCells bounds a sheet.
const mostCells = 96

// Subject is a prediction that can be drawn on a sheet.
type Subject interface {
	Picture(img *augment.Image, side int) Picture
}

// Cell is a picture of CellSide pixels, and the text over it.
type Cell struct {
	Title string
	Picture
}

// WriteSheet draws the labels of a dataset for masks or boxes, as a PNG. It takes at most some of the labelled images, evenly spread, and passes over
// those that cannot be decoded.
func WriteSheet(ctx context.Context, w io.Writer, d *dataset.Dataset, most int) error {
	targets, err := d.Targets(ctx)
	if err != nil {
		return err
	}
	var labelled []int
	for number, label := range targets {
		if label != "" {
			labelled = append(labelled, number)
		}
	}
	var cells []Cell
	n, m := min(most, mostCells, len(labelled)), d.Manifest()
	for i := range n {
		sample, data, err := d.Sample(ctx, labelled[i*len(labelled)/n])
		if err != nil {
			return err
		}
		img, err := augment.DecodeAtLeast(data, 3, CellSide)
		if err != nil {
			continue
		}
		p, err := Labels(img, m.Task, sample.Target, m.Classes)
		if err != nil {
			return fmt.Errorf("%s: %w", d.Describe(sample), err)
		}
		cells = append(cells, Cell{classname.OwnName(sample.Name), p})
	}
	return WriteCells(w, cells)
}

// Labels draws an image's label for a cell, in the colours of some classes. What has another class is left out.
func Labels(img *augment.Image, task, label string, classes []string) (Picture, error) {
	if task == target.Masks {
		m, err := target.DecodeMask(label)
		if err != nil {
			return Picture{}, err
		}
		return Mask(img, m.As(classes), CellSide), nil
	}
	o, err := target.DecodeObjects(label)
	var objects []Object
	for _, b := range o.Boxes {
		if class := slices.Index(classes, b.Class); class >= 0 {
			objects = append(objects, Object{Class: class, Box: b.Box, Crowd: b.Crowd, Point: b.Point})
		}
	}
	return Boxes(img, objects, classes, CellSide), err
}

// WriteCells writes pictures in rows of four, below one legend for all, as a PNG.
func WriteCells(w io.Writer, cells []Cell) error {
	const columns, gap = 4, 10
	if len(cells) == 0 {
		return errors.New("contact sheet: there is no labelled image to draw")
	}
	keys := map[int]Key{}
	for _, c := range cells {
		for _, k := range c.Legend {
			keys[k.Class] = Key{Class: k.Class, Name: k.Name}
		}
	}
	width, pen := gap+min(columns, len(cells))*(CellSide+gap), newPen(13)
	legend := drawLegend(slices.SortedFunc(maps.Values(keys), func(a, b Key) int { return a.Class - b.Class }), width, 16)
	places, y := []image.Point{}, legend.Rect.Dy()
	for row := range slices.Chunk(cells, columns) {
		tallest := 0
		for i, c := range row {
			places, tallest = append(places, image.Pt(gap+i*(CellSide+gap), y)), max(tallest, c.Image.Rect.Dy())
		}
		y += pen.height + tallest + gap
	}
	out := page(width, y)
	paste(out, legend, image.Point{})
	for i, c := range cells {
		pen.write(out, pen.ending(c.Title, CellSide), places[i], ink)
		paste(out, c.Image, places[i].Add(image.Pt(0, pen.height)))
	}
	return (&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(w, out) // the default level takes seconds for a sheet of photographs
}
