package extract

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/data/dataset"
	"pupil/internal/teach"
)

// drawSheet draws a row for each class that has caught images, as far as a sheet has room, and a last one for those of no class. It returns the number
// of classes. With none it writes no file.
func drawSheet(ctx context.Context, save sheetWriter, d *dataset.Dataset, a *teach.Answers) (classes int, err error) {
	var cells []sheet.Cell
	blank := &augment.Image{Width: 1, Height: 1, Channels: 3, Pix: []uint8{255, 255, 255}}
	for class, images := range append(slices.Clone(a.Assigned), a.Strays) {
		stray := class == len(a.Assigned)
		if len(images) == 0 || !stray && classes == sheet.MaxRows-min(1, len(a.Strays)) {
			continue
		}
		row, count := slices.Repeat([]sheet.Cell{{Image: blank}}, sheet.GridColumns), min(len(images), sheet.GridColumns)
		for i := range count {
			image := images[i*(len(images)-1)/max(1, count-1)]
			_, data, err := d.Sample(ctx, image)
			if err == nil {
				row[i].Image, err = augment.DecodeAtLeast(data, 3, sheet.Side)
			}
			if err != nil {
				return 0, err
			}
			row[i].Name = "none of these"
			if !stray {
				row[i].Name = fmt.Sprintf("%.0f%% %s", math.Floor(100*float64(a.Probabilities[image*len(a.Assigned)+class])), a.Head.Classes[class])
			}
		}
		cells = append(cells, row...)
		if !stray {
			classes++
		}
	}
	if classes == 0 {
		return 0, nil
	}
	return classes, save(func(w io.Writer) error { return sheet.WriteGrid(w, cells) })
}
