package masks

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
)

// Prediction gives each pixel of the upright image a class.
type Prediction struct {
	File  string             `json:"mask,omitempty"` // where the mask was saved
	Areas map[string]float64 `json:"areas"`          // each class's share of the image

	Mask target.Mask `json:"-"`
}

// Check wants classes that fit into a mask, and no calibration.
func (Task) Check(names []string, c task.Calibration) error {
	if len(names) == 0 || len(names) > target.Unknown {
		return fmt.Errorf("there are %d classes; masks have 1 to %d", len(names), target.Unknown)
	}
	if c != nil {
		return errors.New("masks have no calibration")
	}
	return nil
}

// Predict returns a Prediction.
func (Task) Predict(out task.Outputs, _ task.Options) task.Prediction {
	pixels, areas := decode(out.Map)
	m := target.Mask{Width: out.Map.Width, Height: out.Map.Height, Classes: out.Names, Pixels: pixels}
	p := Prediction{Areas: make(map[string]float64, len(m.Classes)), Mask: m}
	for k, name := range m.Classes {
		p.Areas[name] = float64(areas[k]) / float64(len(m.Pixels))
	}
	return p
}

// Columns has each class's share of the image.
func (Task) Columns(names []string, _ task.Options) (columns []string) {
	for _, name := range names {
		columns = append(columns, "area_"+name)
	}
	return append(columns, "mask")
}

// Cells implements task.Prediction.
func (p Prediction) Cells() (cells []any) {
	for _, name := range p.Mask.Classes {
		cells = append(cells, p.Areas[name])
	}
	return append(cells, p.File)
}

// Text gives the classes that are there with their shares, the largest first.
func (p Prediction) Text() (fields []string, warning string) {
	larger := func(a, b string) int { return cmp.Compare(p.Areas[b], p.Areas[a]) }
	for _, name := range slices.SortedStableFunc(slices.Values(p.Mask.Classes), larger) {
		if p.Areas[name] > 0 {
			fields = append(fields, fmt.Sprintf("%s %.1f%%", name, 100*p.Areas[name]))
		}
	}
	if p.File != "" {
		fields = append(fields, p.File)
	}
	return fields, ""
}

// Picture implements overlay.Subject.
func (p Prediction) Picture(img *augment.Image, side int) overlay.Picture {
	return overlay.Mask(img, p.Mask, side)
}

// Draw paints the classes over the image.
func (p Prediction) Draw(w io.Writer, img *augment.Image) error {
	return p.Picture(img, overlay.Side(img)).Write(w)
}
