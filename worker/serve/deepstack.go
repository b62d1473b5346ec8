package serve

import (
	"math"
	"mime"
	"mime/multipart"
	"net/http"
	"strconv"
	"time"

	"pupil/internal/task"
)

// This file holds DeepStack's protocol for detectors, which CodeProject.AI shares. A request is a form with a file, and optionally the fields api_key and
// min_confidence.

// customModel is the name in the list of custom models. The server answers to any other name too.
const customModel = "pupil"

// faintest stands for a min_confidence of 0, which would give every place in the image a box.
const faintest = 0.01

// detection is an object in whole pixels.
type detection struct {
	Label      string  `json:"label"`
	Confidence float64 `json:"confidence"`
	Left       int     `json:"x_min"`
	Top        int     `json:"y_min"`
	Right      int     `json:"x_max"`
	Bottom     int     `json:"y_max"`
}

func failDeepStack(w http.ResponseWriter, err error) {
	f := asFailure(err)
	write(w, f.code, map[string]any{"success": false, "error": f.Message})
}

// detect lists the objects in one image, the most certain first, as Frigate assumes.
func (s *Server) detect(w http.ResponseWriter, r *http.Request, served *served) error {
	upload := r.Body.(*upload)
	images, threshold, err := s.readDeepStack(w, r)
	if err != nil {
		return err
	}
	most, err := top(r, math.MaxInt)
	switch {
	case err != nil:
		return err
	case served.predictor == nil || !served.predictor.Task().Traits().Detected:
		return &failure{http.StatusNotFound, "no_detector", "this model finds no boxes; use /v1/predict"}
	case r.PathValue("model") == "list":
		write(w, http.StatusOK, map[string]any{"success": true, "models": []string{customModel}})
		return nil
	case len(images) != 1:
		return bad("send a multipart form with one file, in the field image")
	}
	began := time.Now()
	p, err := s.predictOne(r.Context(), upload, served.predict(task.Options{Threshold: threshold}), images[0])
	if err != nil {
		return err
	}
	objects, width, height := p.(task.Locator).Objects()
	found := []detection{}
	for _, o := range objects[:min(most, len(objects))] {
		b := o.Box.Scaled(float64(width), float64(height))
		found = append(found, detection{o.Name, o.Confidence, int(math.Round(b[0])), int(math.Round(b[1])), int(math.Round(b[2])), int(math.Round(b[3]))})
	}
	write(w, http.StatusOK, map[string]any{"success": true, "predictions": found, "duration": time.Since(began).Milliseconds()})
	return nil
}

// readDeepStack reads a form, and checks its token. A wrong one ends the reading at once. The threshold is 0 if the form has none.
func (s *Server) readDeepStack(w http.ResponseWriter, r *http.Request) (images []img, threshold float64, err error) {
	allowed, refused, confidence := s.accepts(bearer(r)), unauthorized("as the field api_key of the form"), ""
	field := func(name, value string) error {
		switch name {
		case "min_confidence":
			confidence = value
		case "api_key":
			if allowed = allowed || s.accepts(value); !allowed {
				return refused
			}
		}
		return nil
	}
	if err := s.limit(w, r); err != nil {
		return nil, 0, err
	}
	if kind, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind == "multipart/form-data" {
		images, err = s.form(multipart.NewReader(r.Body, parameters["boundary"]), field)
	} else if err = r.ParseForm(); err == nil { // requests without a file come so
		err = field("api_key", r.PostForm.Get("api_key"))
	}
	switch {
	case err != nil:
		return nil, 0, s.readError(err)
	case !allowed:
		return nil, 0, refused
	case confidence == "":
		return images, 0, nil
	}
	if threshold, err = strconv.ParseFloat(confidence, 64); err != nil || !(threshold >= 0 && threshold <= 1) {
		return nil, 0, bad("min_confidence is %.40q; give a number from 0 to 1", confidence)
	}
	return images, max(threshold, faintest), nil
}
