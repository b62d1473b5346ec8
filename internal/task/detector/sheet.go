package detector

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/data/dataset"
	"pupil/internal/task/boxes"
	"pupil/internal/task/overlay"
)

// Sheet draws what a detector has caught, given its answers: for each class some images, from its clearest to its faintest sure box, or its best doubtful ones if it has
// none that is sure. It also returns the number of classes that it has drawn.
func Sheet(ctx context.Context, d *dataset.Dataset, answers []float32, classes []string) (cells []overlay.Cell, drawn int, err error) {
	const row, rows = 4, 24
	taught := boxes.FromRows(answers, d.Count())
	for class, name := range classes {
		best := func(image int) float64 {
			if i := slices.IndexFunc(taught[image], func(f boxes.Found) bool { return f.Class == class }); i >= 0 {
				return taught[image][i].Score
			}
			return 0
		}
		caught := subset.Where(len(taught), func(image int) bool { return best(image) > 0 })
		slices.SortStableFunc(caught, func(a, b int) int { return cmp.Compare(best(b), best(a)) })
		if len(caught) == 0 || drawn == rows {
			continue
		}
		count := min(len(caught), row*max(1, 3/len(classes)))
		if sure := slices.IndexFunc(caught, func(image int) bool { return best(image) < boxes.Sure }); sure >= 0 {
			caught = caught[:max(sure, count)]
		}
		for i := range count {
			cell, err := objectsCell(ctx, d, caught[i*(len(caught)-1)/max(1, count-1)], taught, classes)
			if err != nil {
				return nil, 0, err
			}
			cell.Title = name + ": " + cell.Title
			cells = append(cells, cell)
		}
		drawn++
	}
	return cells, drawn, nil
}

// objectsCell draws an image with all of its boxes. Doubtful ones look like crowds.
func objectsCell(ctx context.Context, d *dataset.Dataset, image int, taught [][]boxes.Found, classes []string) (overlay.Cell, error) {
	sample, data, err := d.Sample(ctx, image)
	if err != nil {
		return overlay.Cell{}, err
	}
	img, err := augment.DecodeAtLeast(data, 3, overlay.CellSide)
	if err != nil {
		return overlay.Cell{}, fmt.Errorf("%s: %w", d.Describe(sample), err)
	}
	var objects []overlay.Object
	for _, f := range taught[image] {
		o := overlay.Object{Class: f.Class, Box: f.Box, Crowd: f.Score < boxes.Sure}
		if !o.Crowd {
			o.Text = fmt.Sprintf("%.24s", classes[f.Class])
		}
		objects = append(objects, o)
	}
	return overlay.Cell{Title: classname.OwnName(sample.Name), Picture: overlay.Boxes(img, objects, classes, overlay.CellSide)}, nil
}
