package source

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"image"
	"io"
	"iter"
	"math"
	"regexp"
	"strconv"
	"strings"

	"pupil/internal/base/bounded"
	"pupil/internal/base/charset"
)

// pixelTable matches the start of a CSV file with one image per row, a common form of MNIST. A row has a label and then the pixels, in separate columns or
// separated by spaces.
var pixelTable = regexp.MustCompile(`(?i)^"?(label|class|emotion)"?([,;\t])"?(pixels?_?[01]?|1x1)"?\s*([,;\t\r\n]|$)`)

func isPixels(_ string, head []byte) bool { return pixelTable.Match(charset.Unmark(head)) }

// maxPixelRow bounds a row of such a table, in bytes.
const maxPixelRow = 4 << 20

// fromPixels makes a source of a table of pixels: square grey images that are named by their number, in the order of the rows.
func fromPixels(ctx context.Context, t tree, name string, o Options) (s *Source, err error) {
	err = withContent(ctx, t, name, func(content io.Reader) (err error) {
		s, err = fromExamples(t.origin(name), 0, pixelRows(content), o.Classes)
		return err
	})
	return s, err
}

// pixelRows yields a table's images, and stops after an error.
func pixelRows(table io.Reader) iter.Seq2[Example, error] {
	return func(yield func(Example, error) bool) {
		lines := bufio.NewScanner(table)
		lines.Buffer(nil, maxPixelRow)
		comma := ""
		for line := 1; lines.Scan(); line++ {
			switch text := lines.Text(); {
			case line == 1:
				if m := pixelTable.FindSubmatch(charset.Unmark(lines.Bytes())); m != nil {
					comma = string(m[2])
				}
			case strings.TrimSpace(text) != "":
				e, err := pixelRow(strings.Split(strings.ReplaceAll(text, `"`, ""), comma))
				if err != nil {
					err = fmt.Errorf("line %d: %w", line, err)
				}
				if !yield(e, err) || err != nil {
					return
				}
			}
		}
		if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
			yield(Example{}, fmt.Errorf("%w: a row has more than %d MB; save such images as files", bounded.ErrTooLarge, maxPixelRow>>20))
		} else if err != nil {
			yield(Example{}, err)
		}
	}
}

// pixelRow reads a row: a label and pixels. What follows pixels in one cell is left alone.
func pixelRow(row []string) (Example, error) {
	label, err := strconv.Atoi(strings.TrimSpace(row[0]))
	if err != nil || label < 0 || label > maxPixelLabel {
		return Example{}, fmt.Errorf("the label is %.40q; it must be an integer of at most %d", row[0], maxPixelLabel)
	}
	pixels := row[1:]
	if len(pixels) > 0 && strings.Contains(pixels[0], " ") {
		pixels = strings.Fields(pixels[0])
	}
	side := int(math.Sqrt(float64(len(pixels))))
	if side < 1 || side*side != len(pixels) {
		return Example{}, fmt.Errorf("it has %d pixels, which do not form a square image", len(pixels))
	}
	m := image.NewGray(image.Rect(0, 0, side, side))
	for i, text := range pixels {
		v, err := strconv.ParseUint(strings.TrimSpace(text), 10, 8)
		if err != nil {
			return Example{}, fmt.Errorf("pixel %d is %.40q; it must be an integer from 0 to 255", i+1, text)
		}
		m.Pix[i] = uint8(v)
	}
	return Example{m, label}, nil
}

// maxPixelLabel limits the labels, since each number up to the largest becomes a class.
const maxPixelLabel = 1 << 16
