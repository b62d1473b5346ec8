package serve

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path"
	"strconv"

	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/task"
)

// This file holds what each of Pupil's own routes asks about an image.

// Answers to images.
type (
	featured struct {
		Name     string         `json:"name"`
		Features []float32      `json:"features"` // of the largest face, if there are Faces
		Faces    []featuredFace `json:"faces,omitempty"`
	}
	featuredFace struct {
		Box      [4]float64 `json:"box"`
		Features []float32  `json:"features"`
	}
	identified struct {
		Name string `json:"name"`
		gallery.Answer
	}
	identifiedFaces struct {
		Name string `json:"name"`
		gallery.FacesAnswer
	}
)

// asked reads a boolean parameter of the query.
func asked(r *http.Request, name string) (bool, error) {
	text := r.URL.Query().Get(name)
	if text != "" && text != "true" && text != "false" {
		return false, bad("%s is %q; give true or false", name, text)
	}
	return text == "true", nil
}

// noFeatures refuses to describe an image by one vector, if the student cannot.
func (s *Server) noFeatures() error {
	if s.model.CheckFeatures() != nil {
		return &failure{http.StatusNotFound, "no_features", fmt.Sprintf("this model's task is %s; use /v1/predict", s.model.Config.Task)}
	}
	return nil
}

func (s *Server) featuring(r *http.Request, served *served) (question, error) {
	normalize, err := asked(r, "normalize")
	if err = cmp.Or(s.noFeatures(), err); err != nil {
		return question{}, err
	}
	return question{served: served, faces: served.featureFaces, respond: func(_ context.Context, p img, a answer) (any, error) {
		if len(a.Pooled) == 0 {
			return nil, refusal(p, face.ErrNone)
		}
		width := s.model.Network.Features()
		if normalize {
			a.Pooled = model.Unit(a.Pooled, width)
		}
		result := featured{Name: p.name, Features: a.Pooled[:width]}
		for i, f := range a.Faces {
			result.Faces = append(result.Faces, featuredFace{f.RoundedBox(), a.Pooled[i*width:][:width]})
		}
		return result, nil
	}}, nil
}

// classifying is predicting for clients that expect classes.
func (s *Server) classifying(r *http.Request, served *served) (question, error) {
	if c := served.predictor; c != nil && !c.Task().Traits().ByClass {
		return question{}, &failure{http.StatusNotFound, "no_classifier", fmt.Sprintf("this model's task is %s; use /v1/predict", c.Task().Name())}
	}
	return s.predicting(r, served)
}

func (s *Server) predicting(r *http.Request, served *served) (question, error) {
	if served.predictor == nil {
		return question{}, &failure{http.StatusNotFound, "no_classifier", "this model has no classifier; fit one with pupil fit-head"}
	}
	explain, err := asked(r, "explain")
	if err != nil {
		return question{}, err
	}
	if explain && served.explainer == nil {
		return question{}, bad("explain: %v", served.noHeatMaps)
	}
	explainer := served.explainer
	if class := r.URL.Query().Get("explain_class"); class != "" && !explain {
		return question{}, bad("explain_class has no effect without explain=true; add that")
	} else if explain {
		if explainer, err = explainer.For(class); err != nil {
			return question{}, bad("explain_class: %v", err)
		}
	}
	o, err := options(r, served.predictor.Task())
	q := served.predict(o)
	if explain { // A heat map explains the student's answer.
		q.predictor = q.predictor.WithQuick(nil)
	}
	q.respond = func(ctx context.Context, p img, a answer) (_ any, err error) {
		result := task.Record{Name: p.name, Prediction: a.predicted(q.predictor)}
		if inliner, ok := result.Prediction.(task.Inliner); ok {
			result.Prediction, err = inliner.Inline()
		}
		if explain && len(a.Faces) > 0 {
			return nil, bad("explain: the server has no heat maps of the faces in a photograph; use pupil predict --explain")
		}
		if explain && err == nil {
			result.Explanation, err = s.explain(ctx, explainer, p)
		}
		return result, err
	}
	return q, err
}

// options are those of a query, with the meanings that they have for pupil predict.
func options(r *http.Request, t task.Task) (o task.Options, err error) {
	o.MaxNovelty = 1
	o.Top, err = top(r, 5)
	text := r.URL.Query().Get("threshold")
	if err != nil || text == "" {
		return o, err
	}
	if t.Traits().ZeroThreshold == "" {
		return o, bad("threshold does not apply to the task %s; leave it out", t.Name())
	}
	if o.Threshold, err = strconv.ParseFloat(text, 64); err != nil || !(o.Threshold > 0 && o.Threshold <= 1) {
		return o, bad("threshold is %.40q; give a number above 0 and at most 1", text)
	}
	return o, nil
}

// explain computes an image once more, outside the batches. It takes a decoder's place, which bounds its memory and threads.
func (s *Server) explain(ctx context.Context, e *model.Explainer, p img) (*model.Explanation, error) {
	select {
	case s.decoders <- struct{}{}:
		defer func() { <-s.decoders }()
	case <-ctx.Done():
		return nil, s.late(ctx)
	}
	return e.Explain(p.data)
}

func (s *Server) identifying(r *http.Request, served *served) (question, error) {
	if err := s.noFeatures(); err != nil {
		return question{}, err
	}
	if served.gallery == nil {
		return question{}, &failure{http.StatusNotFound, "no_gallery", "this server has no gallery; start it with --gallery"}
	}
	k, err := top(r, 3)
	return question{served: served, faces: served.faces, respond: func(_ context.Context, p img, a answer) (any, error) {
		if served.faces == nil {
			found, err := served.gallery.Identify(a.Pooled, k)
			hidePaths(found)
			return identified{p.name, found}, err
		}
		found, err := served.gallery.IdentifyFaces(a.Result, k)
		hidePaths(found.Answer)
		for _, f := range found.Faces {
			hidePaths(f.Answer)
		}
		return identifiedFaces{p.name, found}, err
	}}, err
}

// hidePaths keeps the server's folders from its clients.
func hidePaths(a gallery.Answer) {
	for i, c := range a.Candidates {
		a.Candidates[i].Image = path.Base(c.Image)
	}
}
