package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"math"
	"net/http"
	"sync"

	"pupil/augment"
	"pupil/internal/base/plural"
	"pupil/internal/learn/face"
	"pupil/internal/model"
	"pupil/internal/task"
)

// gone is the status of a request whose client has left, as nginx counts them: nobody reads it, and it is not an error of the server.
const gone = 499

// responder makes the result of one image.
type responder func(context.Context, img, answer) (any, error)

// question is what a request asks about each of its images.
type question struct {
	served    *served
	predictor *model.Predictor // with the request's options; nil: only features are wanted
	faces     *face.Search     // nil: images count as a whole
	respond   responder
}

// predict returns the question for predictions.
func (s *served) predict(o task.Options) question {
	predictor := *s.predictor
	predictor.Options = o
	return question{served: s, predictor: &predictor, faces: s.predictorFaces}
}

// handler answers a request, or returns the error that is its answer.
type handler func(http.ResponseWriter, *http.Request, *served) error

// admitted returns the handler of a route that takes images, whose errors refuse writes. While the server is busy, it reads no request.
func (s *Server) admitted(next handler, refuse func(http.ResponseWriter, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if len(s.slots) == cap(s.slots) {
			refuse(w, s.busy())
			return
		}
		s.metrics.active.Inc()
		defer s.metrics.active.Dec()
		if err := next(w, r, s.served.Load()); err != nil {
			refuse(w, err)
		}
	}
}

// answering returns the handler of one of Pupil's own routes. prepare refuses a faulty request before its body is read.
func (s *Server) answering(prepare func(*http.Request, *served) (question, error)) http.HandlerFunc {
	return s.admitted(func(w http.ResponseWriter, r *http.Request, served *served) error {
		q, err := prepare(r, served)
		if err != nil {
			return err
		}
		upload := r.Body.(*upload)
		if from := r.URL.Query().Get("from"); from != "" && s.config.Private {
			return s.stream(r.Context(), w, q, from)
		}
		images, err := s.read(w, r)
		if err != nil {
			return err
		}
		return s.work(r.Context(), upload, q, images, func(ctx context.Context, answers []answer) { s.respond(ctx, w, q, images, answers) })
	}, fail)
}

// work has some images computed, and hands use their answers. A request takes one of the limited slots only now that its upload is complete, and gives
// the slot up before it waits for a teacher.
func (s *Server) work(ctx context.Context, upload *upload, q question, images []img, use func(context.Context, []answer)) error {
	select {
	case s.slots <- struct{}{}:
	default:
		return s.busy()
	}
	release := sync.OnceFunc(func() { <-s.slots })
	defer release()
	in := s.model.Config
	if err := upload.take(4 * int64(len(images)*in.Size*in.Size*in.Channels)); err != nil { // the images wait as the network's inputs too
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	answers, err := s.ask(ctx, images, q)
	if err == nil && q.predictor != nil && q.served.cascade() != nil {
		err = s.consult(ctx, q.served, images, answers, func() { release(); upload.exempt() })
	}
	if err == nil && q.predictor != nil {
		s.metrics.stages.count(answers)
	}
	if err == nil {
		s.watchSite(q, images, answers)
		use(ctx, answers)
	}
	return err
}

// predictOne is work for a single image, as the routes of other programs have it.
func (s *Server) predictOne(ctx context.Context, upload *upload, q question, image img) (p task.Prediction, err error) {
	var refused error
	err = s.work(ctx, upload, q, []img{image}, func(_ context.Context, answers []answer) {
		if refused = answers[0].err; refused == nil {
			p = answers[0].predicted(q.predictor)
			s.metrics.images.Inc()
		}
	})
	return p, cmp.Or(err, refused)
}

// consult has a cascade's teacher answer for the unsure images. If there are any, it first calls leave, since the teacher's queue then bounds
// what the request holds.
func (s *Server) consult(ctx context.Context, served *served, images []img, answers []answer, leave func()) error {
	referrals := make([]*referral, len(answers))
	for i, a := range answers {
		if a.err != nil || !served.cascade().Unsure(a.Logits) {
			continue
		}
		r := &referral{ctx: ctx, image: images[i].data, done: make(chan *model.Result, 1)}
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
	return nil
}

// respond writes the result of each image.
func (s *Server) respond(ctx context.Context, w http.ResponseWriter, q question, images []img, answers []answer) {
	body := results{ID: q.served.id, Student: s.model.Digest, Head: q.served.head()}
	code := http.StatusOK
	for i, a := range answers {
		var one any
		err := a.err
		if err == nil {
			one, err = q.respond(ctx, images[i], a)
		}
		if refused, ok := errors.AsType[*failure](err); ok {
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
	body.Note = s.siteNote(q)
	write(w, code, body)
}

func (s *Server) busy() error {
	return &failure{http.StatusTooManyRequests, "busy", fmt.Sprintf("%s %s in progress, or the uploads have reached their combined size limit; try again later", plural.Count(s.config.Requests, "request"), plural.Word(s.config.Requests, "is", "are"))}
}

// ask queues the images and waits for their answers, until ctx ends. A faulty image gets an answer with an error.
func (s *Server) ask(ctx context.Context, images []img, q question) ([]answer, error) {
	s.batcher.coming.Add(int64(len(images)))
	tickets, answers := make([]*ticket, len(images)), make([]answer, len(images))
	for i, p := range images {
		t := &ticket{ctx: ctx, predictor: q.predictor, faces: q.faces, done: make(chan answer, 1)}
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
	format, width, height, err := augment.Describe(p.data)
	if err == nil && width > s.config.Pixels/height {
		return &failure{http.StatusRequestEntityTooLarge, "image_too_large", fmt.Sprintf("%s has %d x %d pixels; the limit is %d",
			p.name, width, height, s.config.Pixels)}
	}
	if err := s.memory.check(p.name, format, width, height); err != nil && !s.config.Private {
		return err
	}
	if to.faces != nil && width == to.faces.Aligned && height == width {
		to.faces = nil
	}
	done, late := s.memory.decoding(ctx, p.data)
	if late != nil {
		return s.late(ctx)
	}
	defer done()
	switch {
	case err != nil:
	case to.faces != nil:
		to.input = s.model.PrepareFaces(p.data, to.faces)
	case to.predictor != nil:
		to.input, err = to.predictor.Prepare(p.data)
	default:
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

type (
	failed struct {
		Name  string   `json:"name"`
		Error *failure `json:"error"`
	}
	// results of several images have the first error as well, and its status: clients that do not look for errors among the results take
	// no missing answer for one.
	results struct {
		Error   *failure `json:"error,omitempty"`
		ID      string   `json:"model_id"`
		Student string   `json:"student"`        // digest
		Head    string   `json:"head,omitempty"` // digest of the classifier's file
		Results []any    `json:"results"`
		Note    string   `json:"note,omitempty"` // for the user of a Private server
	}
)
