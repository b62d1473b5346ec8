package sheet

import (
	"errors"
	"fmt"
	"image"
	"image/png"
	"io"

	"golang.org/x/image/draw"

	"pupil/augment"
)

// Mistake is an image that a classifier gets wrong.
type Mistake struct {
	File        string  // where the image lies
	Class       string  // by its folder
	TakenFor    string  // by the classifier
	Probability float64 // of that; 0: there is none
	Image       *augment.Image
}

const (
	mistakeCell    = 168 // pixels: 24 letters
	mistakeColumns = 5
	mistakeLines   = 3 // over an image
)

// WriteMistakes writes images that a classifier gets wrong as a PNG, each under its file, its class, and what it was taken for. At
// most MaxRows rows of 5 are drawn.
func WriteMistakes(w io.Writer, mistakes []Mistake) error {
	if len(mistakes) == 0 || len(mistakes) > MaxRows*mistakeColumns {
		return fmt.Errorf("sheet of mistakes: %d images; 1 to %d are drawn", len(mistakes), MaxRows*mistakeColumns)
	}
	const height = mistakeLines*textHeight + mistakeCell + groupGap
	columns, rows := min(len(mistakes), mistakeColumns), (len(mistakes)+mistakeColumns-1)/mistakeColumns
	m := image.NewRGBA(image.Rect(0, 0, 2*margin+columns*(mistakeCell+groupGap)-groupGap, 2*margin+rows*height-groupGap))
	draw.Draw(m, m.Rect, paper, image.Point{}, draw.Src)
	for i, k := range mistakes {
		if k.Image == nil {
			return errors.New("sheet of mistakes: " + k.File + " has no pixels")
		}
		x, y := margin+i%mistakeColumns*(mistakeCell+groupGap), margin+i/mistakeColumns*height
		predicted := "predicted " + k.TakenFor
		if k.Probability > 0 {
			predicted += fmt.Sprintf(", %.0f%%", 100*k.Probability)
		}
		for line, text := range []string{end(k.File), "labelled " + k.Class, predicted} {
			write(m, text, x, y+line*textHeight, mistakeCell)
		}
		y += mistakeLines * textHeight
		place(m, image.Rect(x, y, x+mistakeCell, y+mistakeCell), k.Image)
	}
	return png.Encode(w, m)
}

// end is what of a path fits into a cell: files of a folder differ at their ends.
func end(path string) string {
	const fits = mistakeCell / 7
	letters := []rune(path)
	if len(letters) <= fits {
		return path
	}
	return "..." + string(letters[len(letters)-fits+3:])
}
