package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"math"
	"net/http"
	"path"
	"sync"

	"pupil/augment"
	"pupil/internal/base/plural"
	"pupil/internal/learn/face"
	"pupil/internal/task"
	"pupil/worker/student"
	"pupil/worker/student/gallery"
)

// gone is the status of a request whose client has left, as nginx counts them: nobody reads it, and it is not an error of the server.
const gone = 499

// responder makes the result of one image.
type responder func(context.Context, img, answer) (any, error)

// route is what differs between the routes that take images.
type route struct {
	prepare  func(*http.Request, *served) (responder, error) // refuses a faulty request before its body is read
	faces    func(*served) *face.Search                      // picks the search for faces, which may be nil
	predicts bool                                            // a cascade's teacher takes part
}

// answering returns a handler that reads a request's images, has them computed, and responds with what the route's responder makes of each. A request
// takes one of the limited slots only once its upload is complete, and gives the slot up before it waits for a teacher.
func (s *Server) answering(route route) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if len(s.slots) == cap(s.slots) {
			fail(w, s.busy())
			return
		}
		s.metrics.active.Inc()
		defer s.metrics.active.Dec()
		served := s.served.Load()
		result, err := route.prepare(r, served)
		if err != nil {
			fail(w, err)
			return
		}
		upload := r.Body.(*upload)
		images, err := s.read(w, r)
		if err != nil {
			fail(w, err)
			return
		}
		select {
		case s.slots <- struct{}{}:
		default:
			fail(w, s.busy())
			return
		}
		release := sync.OnceFunc(func() { <-s.slots })
		defer release()
		ctx, cancel := context.WithTimeout(r.Context(), s.config.Timeout)
		defer cancel()
		answers, err := s.ask(ctx, images, served.predictor, route.faces(served))
		if err == nil && route.predicts && served.cascade() != nil {
			err = s.consult(ctx, served, images, answers, func() { release(); upload.forget() })
		}
		if err != nil {
			fail(w, err)
			return
		}
		s.respond(ctx, w, served, images, answers, result)
	}
}

// consult has a cascade's teacher answer for the unsure images. If there are any, it first calls leave, since the teacher's queue then bounds
// what the request holds.
func (s *Server) consult(ctx context.Context, served *served, images []img, answers []answer, leave func()) error {
	referrals := make([]*referral, len(answers))
	for i, a := range answers {
		if a.err != nil || !served.cascade().Unsure(a.Logits) {
			continue
		}
		r := &referral{ctx: ctx, image: images[i].data, done: make(chan *student.Result, 1)}
		if len(a.Faces) > 0 {
			r.faces = served.predictorFaces
		}
		if leave(); s.teacher.refer(r) {
			referrals[i] = r
		}
	}
	s.teacher.await(ctx, referrals, answers)
	if errors.Is(ctx.Err(), context.Canceled) {
		return s.late(ctx)
	}
	s.teacher.metrics.count(answers)
	return nil
}

// respond writes the result of each image.
func (s *Server) respond(ctx context.Context, w http.ResponseWriter, served *served, images []img, answers []answer, result responder) {
	body := results{Student: s.model.Digest, Head: served.head()}
	code := http.StatusOK
	for i, a := range answers {
		var one any
		err := a.err
		if err == nil {
			one, err = result(ctx, images[i], a)
		}
		var refused *failure
		if errors.As(err, &refused) {
			one = failed{images[i].name, refused}
			if body.Error == nil {
				body.Error, code = refused, refused.code
			}
		} else if err != nil {
			fail(w, err)
			return
		} else {
			s.metrics.images.Inc()
		}
		body.Results = append(body.Results, one)
	}
	if len(images) == 1 && body.Error != nil {
		fail(w, body.Error)
		return
	}
	write(w, code, body)
}

func (s *Server) busy() error {
	return &failure{http.StatusTooManyRequests, "busy", fmt.Sprintf("%s %s in progress, or the uploads have reached their combined size limit; try again later", plural.Count(s.config.Requests, "request"), plural.Word(s.config.Requests, "is", "are"))}
}

// ask queues the images and waits for their answers, until ctx ends. A faulty image gets an answer with an error.
func (s *Server) ask(ctx context.Context, images []img, predictor *student.Predictor, faces *face.Search) ([]answer, error) {
	s.batcher.coming.Add(int64(len(images)))
	tickets, answers := make([]*ticket, len(images)), make([]answer, len(images))
	for i, p := range images {
		t := &ticket{ctx: ctx, predictor: predictor, faces: faces, done: make(chan answer, 1)}
		answers[i].err = s.decode(ctx, t, p)
		if ctx.Err() != nil {
			s.batcher.coming.Add(int64(i - len(images))) // those that are queued already are taken by their batch
			return nil, s.late(ctx)
		}
		if answers[i].err != nil {
			s.batcher.coming.Add(-1)
			continue
		}
		tickets[i] = t
		s.batcher.queue <- t // there is room: the queue has as many places as all requests have images
	}
	for i, t := range tickets {
		if t == nil {
			continue
		}
		select {
		case answers[i] = <-t.done:
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil, s.late(ctx)
		}
		if err := answers[i].err; err != nil {
			return nil, fmt.Errorf("%s: %w", images[i].name, err)
		}
		answers[i].err = refusal(images[i], answers[i].Broken)
		if err := checkFinite(answers[i].Pooled); err != nil {
			return nil, fmt.Errorf("%s: %w", images[i].name, err)
		}
	}
	return answers, nil
}

func checkFinite(values []float32) error {
	for _, v := range values {
		if math.IsNaN(float64(v)) || math.IsInf(float64(v), 0) {
			return fmt.Errorf("the network produced the value %v", v)
		}
	}
	return nil
}

// late returns the error for a request that has timed out, or whose client has left.
func (s *Server) late(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return &failure{http.StatusGatewayTimeout, "timeout", fmt.Sprintf("the request timed out after %s", s.config.Timeout)}
	}
	return &failure{gone, "gone", "the client disconnected"}
}

// decode turns an image into what the network takes. As many are decoded at a time as there are workers, which bounds the
// memory of their pixels.
func (s *Server) decode(ctx context.Context, to *ticket, p img) error {
	select {
	case s.decoders <- struct{}{}:
		defer func() { <-s.decoders }()
	case <-ctx.Done():
		return s.late(ctx)
	}
	_, width, height, err := augment.Describe(p.data)
	if err == nil && width > s.config.Pixels/height {
		return &failure{http.StatusRequestEntityTooLarge, "image_too_large", fmt.Sprintf("%s has %d x %d pixels; the limit is %d",
			p.name, width, height, s.config.Pixels)}
	}
	if to.faces != nil && width == to.faces.Aligned && height == width {
		to.faces = nil
	}
	if err == nil && to.faces != nil {
		to.input = s.model.PrepareFaces(p.data, to.faces)
	} else if err == nil {
		to.input, err = s.model.Prepare(p.data)
	}
	return refusal(p, err)
}

// refusal gives an image's fault, which may be nil, its status.
func refusal(p img, err error) error {
	switch {
	case errors.Is(err, augment.ErrTooLarge) || errors.Is(err, face.ErrCrowd):
		return &failure{http.StatusRequestEntityTooLarge, "image_too_large", fmt.Sprintf("%s: %v", p.name, err)}
	case errors.Is(err, face.ErrNone):
		return &failure{http.StatusUnprocessableEntity, "no_face", fmt.Sprintf("%s: %v", p.name, err)}
	case errors.Is(err, augment.ErrFormat) || errors.As(err, new(jpeg.UnsupportedError)):
		return &failure{http.StatusUnprocessableEntity, "unread_format", fmt.Sprintf("%s: %v", p.name, err)}
	case err != nil:
		return &failure{http.StatusUnprocessableEntity, "broken_image", fmt.Sprintf("%s: %v", p.name, err)}
	}
	return nil
}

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
	failed struct {
		Name  string   `json:"name"`
		Error *failure `json:"error"`
	}
	// results of several images have the first error as well, and its status: clients that do not look for errors among the results take
	// no missing answer for one.
	results struct {
		Error   *failure `json:"error,omitempty"`
		Student string   `json:"student"`        // digest
		Head    string   `json:"head,omitempty"` // digest of the classifier's file
		Results []any    `json:"results"`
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

func (s *Server) featuring(r *http.Request, _ *served) (responder, error) {
	normalize, err := asked(r, "normalize")
	if err = cmp.Or(s.noFeatures(), err); err != nil {
		return nil, err
	}
	return func(_ context.Context, p img, a answer) (any, error) {
		if len(a.Pooled) == 0 {
			return nil, refusal(p, face.ErrNone)
		}
		width := s.model.Network.Features()
		if normalize {
			a.Pooled = student.Unit(a.Pooled, width)
		}
		result := featured{Name: p.name, Features: a.Pooled[:width]}
		for i, f := range a.Faces {
			result.Faces = append(result.Faces, featuredFace{f.RoundedBox(), a.Pooled[i*width:][:width]})
		}
		return result, nil
	}, nil
}

// classifying is predicting for clients that expect classes.
func (s *Server) classifying(r *http.Request, served *served) (responder, error) {
	if c := served.predictor; c != nil && !c.Task().Traits().ByClass {
		return nil, &failure{http.StatusNotFound, "no_classifier", fmt.Sprintf("this model's task is %s; use /v1/predict", c.Task().Name())}
	}
	return s.predicting(r, served)
}

func (s *Server) predicting(r *http.Request, served *served) (responder, error) {
	if served.predictor == nil {
		return nil, &failure{http.StatusNotFound, "no_classifier", "this model has no classifier; fit one with worker fit-head"}
	}
	explain, err := asked(r, "explain")
	if err != nil {
		return nil, err
	}
	if explain && served.explainer == nil {
		return nil, bad("explain: %v", served.noHeatMaps)
	}
	k, err := top(r, 5)
	predictor := *served.predictor
	predictor.Options = task.Options{Top: k, MaxNovelty: 1}
	return func(ctx context.Context, p img, a answer) (_ any, err error) {
		result := task.Record{Name: p.name, Prediction: a.prediction}
		if a.prediction == nil {
			result.Prediction = predictor.Predict(a.Result)
		}
		if inliner, ok := result.Prediction.(task.Inliner); ok {
			result.Prediction, err = inliner.Inline()
		}
		if explain && len(a.Faces) > 0 {
			return nil, bad("explain: the server has no heat maps of the faces in a photograph; use worker predict --explain")
		}
		if explain && err == nil {
			result.Explanation, err = s.explain(ctx, served.explainer, p)
		}
		return result, err
	}, err
}

// explain computes an image once more, outside the batches. It takes a decoder's place, which bounds its memory and threads.
func (s *Server) explain(ctx context.Context, e *student.Explainer, p img) (*student.Explanation, error) {
	select {
	case s.decoders <- struct{}{}:
		defer func() { <-s.decoders }()
	case <-ctx.Done():
		return nil, s.late(ctx)
	}
	return e.Explain(p.data)
}

func (s *Server) identifying(r *http.Request, served *served) (responder, error) {
	if err := s.noFeatures(); err != nil {
		return nil, err
	}
	if served.gallery == nil {
		return nil, &failure{http.StatusNotFound, "no_gallery", "this server has no gallery; start it with --gallery"}
	}
	k, err := top(r, 3)
	return func(_ context.Context, p img, a answer) (any, error) {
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
	}, err
}

// hidePaths keeps the server's folders from its clients.
func hidePaths(a gallery.Answer) {
	for i, c := range a.Candidates {
		a.Candidates[i].Image = path.Base(c.Image)
	}
}
