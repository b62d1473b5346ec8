package masks

import (
	"bytes"
	"image"
	"image/png"

	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/overlay"
)

// Paletted returns the mask with a class's index as each pixel, and a palette.
func (p Prediction) Paletted() *image.Paletted {
	m, palette := p.Mask, overlay.Palette(p.Mask.Classes)
	for len(palette) <= 16 { // with fewer colours, pixels would be packed into less than a byte
		palette = append(palette, overlay.Colour(len(palette)))
	}
	return &image.Paletted{Pix: m.Pixels, Stride: m.Width, Rect: image.Rect(0, 0, m.Width, m.Height), Palette: palette}
}

// PNG returns the file of Paletted, marked as a prediction.
func (p Prediction) PNG() ([]byte, error) {
	var file bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestSpeed}).Encode(&file, p.Paletted()); err != nil {
		return nil, err
	}
	return target.MarkPredicted(file.Bytes()), nil
}

// Uncorrected reports whether a file was made by Prediction.PNG, and nobody has corrected it since.
func (Task) Uncorrected(file []byte) bool { return target.IsPredicted(file) }

var _ task.LabelWriter = Task{}

// LabelFormat implements task.LabelWriter.
func (Task) LabelFormat() (name, suffix string) { return "masks", ".png" }

// WriteLabel implements task.LabelWriter.
func (Task) WriteLabel(prediction task.Prediction, store func([]byte) (string, error)) (task.Prediction, error) {
	p := prediction.(Prediction)
	data, err := p.PNG()
	if err == nil {
		p.File, err = store(data)
	}
	return p, err
}

// Inline implements task.Inliner.
func (p Prediction) Inline() (task.Prediction, error) {
	data, err := p.PNG()
	return struct {
		Prediction
		Data []byte `json:"mask"`
	}{p, data}, err
}
