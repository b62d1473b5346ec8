package serve

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"pupil/internal/base/usage"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/labelstudio"
)

// This file holds the routes that Label Studio calls. It shows its user only the status of an error, so errors are logged too.

// checkBackend refuses a classifier, which may be nil, that cannot serve Label Studio.
func (s *Server) checkBackend(c *model.Classifier) error {
	switch {
	case s.studio == nil:
	case c == nil:
		return usage.Errorf("Label Studio needs a model with a classifier; name the classes with --classes, or fit a head with pupil fit-head")
	case labelstudio.ControlFor(c.Task()) == "":
		return usage.Errorf("Label Studio can have predictions of classes, tags and boxes, but this model's task is %s", c.Task().Name())
	}
	return nil
}

// forLabelStudio takes a token as the password of basic authentication too, which is all that Label Studio can send.
func (s *Server) forLabelStudio(next handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		var err error
		switch _, password, _ := r.BasicAuth(); {
		case !s.accepts(password) && !s.accepts(bearer(r)):
			w.Header().Set("WWW-Authenticate", `Basic realm="pupil"`)
			err = unauthorized("as the password of basic authentication, with any user name")
		case s.studio == nil:
			err = &failure{http.StatusNotFound, "no_label_studio", "this server is no backend for Label Studio; start it with --label-studio URL"}
		default:
			if err = next(w, r, s.served.Load()); err != nil {
				s.logger.Warn("Label Studio got an error", "path", r.URL.Path, "err", asFailure(err))
			}
		}
		if err != nil {
			fail(w, err)
		}
	}
}

func healthy(w http.ResponseWriter, _ *http.Request, _ *served) error {
	write(w, http.StatusOK, status{"UP"})
	return nil
}

// version changes with the model, so that Label Studio asks again for tasks that have an older prediction.
func (s *Server) version(served *served) string {
	return labelstudio.Version(append([]string{s.model.Digest, served.head()}, served.predictor.Classifier.Classes...))
}

// readProject decodes a request, and matches the model's classes with the labelling interface that it has.
func (s *Server) readProject(body io.Reader, served *served) (request labelstudio.Request, _ *labelstudio.Project, err error) {
	request.Tasks.Most = s.config.Images
	if err := json.NewDecoder(body).Decode(&request); err != nil {
		return request, nil, s.readError(err)
	}
	project, err := labelstudio.NewProject(request.Interface(), served.predictor.Task(), served.predictor.Classifier.Classes)
	if err != nil {
		return request, nil, bad("%v", err)
	}
	return request, project, nil
}

func (s *Server) setUpProject(w http.ResponseWriter, r *http.Request, served *served) error {
	if err := s.limit(w, r); err != nil {
		return err
	}
	_, project, err := s.readProject(r.Body, served)
	if err != nil {
		return err
	}
	if missing := task.Some(project.Missing, 5); missing != "" && !s.warned.Swap(true) { // Label Studio repeats this request before each prediction
		s.logger.Warn("the labelling interface lacks some classes, so they are never predicted", "classes", missing)
	}
	write(w, http.StatusOK, map[string]string{"model_version": s.version(served)})
	return nil
}

// oneByOne is a single empty result. Given for several tasks, it makes Label Studio ask for them one by one.
var oneByOne = map[string]any{"results": [][]labelstudio.Prediction{{}}}

// predictTasks answers with a list of predictions for each task. It is empty for a task whose image is faulty, unless that is the only task.
func (s *Server) predictTasks(w http.ResponseWriter, r *http.Request, served *served) error {
	s.metrics.active.Inc()
	defer s.metrics.active.Dec()
	upload := r.Body.(*upload)
	body, err := io.ReadAll(io.LimitReader(upload, s.config.MaxBody+1))
	if err != nil {
		return s.readError(err)
	} else if int64(len(body)) > s.config.MaxBody {
		return s.divide(w, upload, labelstudio.ShowsSeveral(body))
	}
	request, project, err := s.readProject(bytes.NewReader(body), served)
	if err != nil {
		return err
	} else if request.Tasks.More {
		write(w, http.StatusOK, oneByOne)
		return nil
	}
	results, start := make([]any, len(request.Tasks.First)), time.Now()
	for i, t := range request.Tasks.First {
		p, err := s.predictTask(r.Context(), upload, served, project, t)
		switch {
		case labelstudio.Late(time.Since(start), i+1, len(results)):
			write(w, http.StatusOK, oneByOne)
			return nil
		case err == nil && request.Interactive():
			results[i] = p
		case err == nil:
			results[i] = []any{p}
		case len(results) == 1 || r.Context().Err() != nil:
			return err
		default:
			results[i] = []any{}
			s.logger.Warn("a task gets no prediction", "task", t.ID, "err", asFailure(err))
		}
	}
	write(w, http.StatusOK, map[string]any{"results": results})
	return nil
}

// divide answers a request that is too large to keep. Label Studio sends all selected tasks at once, each with its annotations and earlier predictions.
func (s *Server) divide(w http.ResponseWriter, upload *upload, several bool) error {
	const chunk = 1 << 16
	for err := error(nil); err != io.EOF; { // it reads no answer before it has sent everything
		upload.forget()
		if _, err = io.CopyN(io.Discard, upload, chunk); err != nil && err != io.EOF {
			return s.readError(err)
		}
	}
	if !several { // others may still follow
		s.logger.Warn("a task gets no prediction", "err", fmt.Sprintf("with its annotations, it has more than %d bytes; see --max-bytes", s.config.MaxBody))
	}
	write(w, http.StatusOK, oneByOne)
	return nil
}

// predictTask predicts each image of a task.
func (s *Server) predictTask(ctx context.Context, upload *upload, served *served, project *labelstudio.Project, t labelstudio.Task) (*labelstudio.Prediction, error) {
	pictures, err := project.Pictures(t)
	if err != nil {
		return nil, &failure{http.StatusUnprocessableEntity, "not_fetched", fmt.Sprintf("the image of task %d: %v", t.ID, err)}
	} else if len(pictures) > s.config.Images {
		return nil, &failure{http.StatusRequestEntityTooLarge, "too_many_images", fmt.Sprintf("task %d has %d images; raise --max-images", t.ID, len(pictures))}
	}
	q, all := served.predict(task.Options{Top: 1}), labelstudio.NewPrediction(s.version(served))
	for _, picture := range pictures {
		p, err := s.predictPicture(ctx, upload, q, t.ID, picture.Address)
		if err != nil {
			return nil, err
		}
		all.Add(picture, p)
	}
	return all, nil
}

// predictPicture fetches an image of a task, within the limits of an upload, and predicts it.
func (s *Server) predictPicture(ctx context.Context, upload *upload, q question, id int64, address string) (task.Prediction, error) {
	defer upload.forget()
	fetching, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	image := img{name: fmt.Sprint("the image of task ", id)}
	body, err := s.studio.Open(fetching, id, address)
	if err == nil {
		defer body.Close()
		image.data, err = io.ReadAll(io.TeeReader(io.LimitReader(body, s.config.MaxBody+1), upload))
	}
	upload.prolong()
	switch {
	case errors.As(err, new(*failure)):
		return nil, err
	case err != nil:
		return nil, &failure{http.StatusUnprocessableEntity, "not_fetched", fmt.Sprintf("%s: %v", image.name, err)}
	case int64(len(image.data)) > s.config.MaxBody:
		return nil, &failure{http.StatusRequestEntityTooLarge, "image_too_large", fmt.Sprintf("%s has more than %d bytes; see --max-bytes", image.name, s.config.MaxBody)}
	}
	return s.predictOne(ctx, upload, q, image)
}
