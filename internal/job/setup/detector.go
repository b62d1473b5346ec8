package setup

import (
	"context"
	"errors"
	"image"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/classname"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/yolox"
)

// unfold gives a detector that comes from an ONNX file the statistics of its batch norms, from a crop of each of a few images.
func (j *Job) unfold(ctx context.Context, s *graph.State) error {
	const most = 32
	g, c := j.Student.Graph(), j.StudentConfig
	if !yolox.Folded(g, s) {
		return nil
	}
	view, err := augment.New(plainScenes(j.Views.Student().Config()))
	if err != nil {
		return err
	}
	var crops [][]float32
	for _, number := range subset.Spread(subset.All(j.Data.Count()), most) {
		_, data, err := j.Data.Sample(ctx, number)
		if err != nil {
			return err
		}
		img, _, err := view.Decode(j.Data.Decoding(), data, c.Channels, 0)
		if err != nil { // training reports it
			continue
		}
		crop, size := make([]float32, view.Len()), image.Pt(img.Width, img.Height).Mul(max(c.Resize, c.Size)).Div(min(img.Width, img.Height))
		window := image.Rect(0, 0, c.Size, c.Size)
		view.Stretch(crop, img, size.X, size.Y, window.Add(size.Sub(window.Max).Div(2)))
		crops = append(crops, crop)
	}
	if crops == nil {
		return errors.New("dataset.train: none of a sample of its images can be decoded; find out why with pupil check")
	}
	return yolox.Unfold(g, s, crops)
}

// inheritClasses gives each class of one of arch.Detectors the weights of its namesake in student.init. The other classes start from zero.
func (j *Job) inheritClasses(ctx context.Context, s *graph.State) error {
	old, err := j.Previous(ctx)
	if err != nil {
		return err
	}
	had, has := old.Config.Classes, j.StudentConfig.Classes
	for level, head := range arch.Heads(j.Student.Graph()) {
		for i, p := range head.Classes.Tensors() {
			from, to := arch.Heads(old.Network.Graph())[level].Classes.Tensors()[i].Of(old.State.Params), p.Of(s.Params) // [inputs, classes]
			for k, name := range has {
				origin := classname.Index(had, name)
				for input := range len(to) / len(has) {
					if to[input*len(has)+k] = float32(p.Init.Value); origin >= 0 {
						to[input*len(has)+k] = from[input*len(had)+origin]
					}
				}
			}
		}
	}
	return nil
}
