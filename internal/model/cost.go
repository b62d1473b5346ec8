package model

import (
	"cmp"
	"context"

	"pupil/augment"
)

// Trial returns a function that computes a blank image. That of a Dense model has the usual proportions.
func (m *Model) Trial() (compute func() error, release func(), err error) {
	if m.Dense() {
		aspect, shorter := cmp.Or(m.Config.Aspect, 1), float64(m.shorterSide())
		width, height := int(shorter*max(1, aspect)), int(shorter*max(1, 1/aspect))
		blank := &augment.Image{Width: width, Height: height, Channels: m.Config.Channels, Pix: make([]uint8, width*height*m.Config.Channels)}
		s, mapper := &Scene{pixels: blank, width: width, height: height}, m.NewMapper()
		return func() error {
			_, err := mapper.Map(context.Background(), s)
			return err
		}, mapper.Close, m.plan(s)
	}
	runner, err := m.NewRunner(1)
	if err != nil {
		return nil, nil, err
	}
	image := make([]float32, m.view.Len())
	return func() error {
		_, err := runner.Run(image)
		return err
	}, runner.Close, nil
}
