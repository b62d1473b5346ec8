package serve

import (
	"context"
	"fmt"
	"net/http"

	"pupil/augment"
	"pupil/internal/task"
	"pupil/internal/task/masks"
	"pupil/internal/task/overlay"
	"pupil/worker/student"
)

// inlineMask is a mask's prediction with the PNG in place of a file.
type inlineMask struct {
	masks.Prediction
	Data []byte `json:"mask"`
}

// mapping answers for a student of masks or boxes. Images of different shapes cannot share a batch, so each takes one of the mappers in turn.
func (s *Server) mapping(c *student.Classifier) responder {
	return func(ctx context.Context, p img, _ answer) (any, error) {
		var mapper *student.Mapper
		select {
		case mapper = <-s.mappers:
			defer func() { s.mappers <- mapper }()
		case <-ctx.Done():
			return nil, s.late(ctx)
		}
		var scene *student.Scene
		if err := s.admit(p, func() (err error) {
			scene, err = s.model.DecodeScene(p.data, augment.Interpolated)
			return err
		}); err != nil {
			return nil, err
		}
		logits, err := mapper.Map(ctx, scene)
		if ctx.Err() != nil {
			return nil, s.late(ctx)
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", p.name, err)
		}
		s.metrics.batch.Observe(1)
		record := task.Record{Name: p.name, Prediction: c.PredictMap(logits, task.Options{})}
		if mask, ok := record.Prediction.(masks.Prediction); ok {
			data, err := mask.PNG()
			record.Prediction = inlineMask{mask, data}
			return record, err
		}
		return record, nil
	}
}

// noFeatures refuses to describe an image by one vector, if the student cannot.
func (s *Server) noFeatures() error {
	if s.model.Dense() {
		return &failure{http.StatusNotFound, "no_features", fmt.Sprintf("this model's task is %s; use /v1/predict", s.model.Config.Task)}
	}
	return nil
}

// key is a class of masks or boxes, with the colour that it is drawn in.
type key struct {
	Class  string `json:"class"`
	Colour string `json:"colour"`
}

func legend(classes []string) []key {
	keys := make([]key, len(classes))
	for k, c := range overlay.Palette(classes) {
		r, g, b, _ := c.RGBA()
		keys[k] = key{classes[k], fmt.Sprintf("#%02x%02x%02x", r>>8, g>>8, b>>8)}
	}
	return keys
}
