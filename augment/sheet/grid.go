package sheet

import (
	"errors"
	"fmt"
	"image"
	"image/draw"
	"io"

	"pupil/augment"
)

// Cell is one image of a grid and the text over it.
type Cell struct {
	Name  string
	Image *augment.Image
}

// Side is a shorter side, in pixels, that is enough for any image of a sheet.
const Side = largestCell

// GridColumns is how many images a row of a grid has.
const GridColumns = 8

// WriteGrid writes images side by side, with their names, as a PNG. At most MaxRows rows of 8 are drawn.
func WriteGrid(w io.Writer, cells []Cell) error {
	switch {
	case len(cells) == 0:
		return errors.New("contact sheet: there are no images")
	case len(cells) > MaxRows*GridColumns:
		return fmt.Errorf("contact sheet: %d images; at most %d are drawn", len(cells), MaxRows*GridColumns)
	}
	const cell = smallestCell
	columns := min(len(cells), GridColumns)
	rows := (len(cells) + GridColumns - 1) / GridColumns
	m := image.NewRGBA(image.Rect(0, 0, 2*margin+columns*(cell+gap)-gap, 2*margin+rows*(textHeight+cell+gap)-gap))
	draw.Draw(m, m.Rect, paper, image.Point{}, draw.Src)
	for i, c := range cells {
		if c.Image == nil {
			return fmt.Errorf("contact sheet: image %d, %s, has no pixels", i, c.Name)
		}
		x, y := margin+i%GridColumns*(cell+gap), margin+i/GridColumns*(textHeight+cell+gap)
		write(m, c.Name, x, y, cell)
		place(m, image.Rect(x, y+textHeight, x+cell, y+textHeight+cell), c.Image)
	}
	return encode(w, m)
}
