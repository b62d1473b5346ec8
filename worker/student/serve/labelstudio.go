package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"pupil/internal/base/usage"
	"pupil/internal/task"
	"pupil/internal/task/labelstudio"
	"pupil/worker/student"
)

// This file holds the routes that Label Studio calls. It shows its user only the status of an error, so errors are logged too.

// checkBackend refuses a classifier, which may be nil, that cannot serve Label Studio.
func (s *Server) checkBackend(c *student.Classifier) error {
	switch {
	case s.studio == nil:
	case c == nil:
		return usage.Errorf("Label Studio needs a model with a classifier; name the classes with --classes, or fit a head with worker fit-head")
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

// readProject reads a request, and matches the model's classes with the labelling interface that it has.
func (s *Server) readProject(w http.ResponseWriter, r *http.Request, served *served) (request labelstudio.Request, _ *labelstudio.Project, err error) {
	if err := s.limit(w, r); err != nil {
		return request, nil, err
	}
	request.Tasks.Most = s.config.Images
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return request, nil, s.readError(err)
	}
	project, err := labelstudio.NewProject(request.Interface(), served.predictor.Task(), served.predictor.Classifier.Classes)
	if err != nil {
		return request, nil, bad("%v", err)
	}
	return request, project, nil
}

func (s *Server) setUpProject(w http.ResponseWriter, r *http.Request, served *served) error {
	_, project, err := s.readProject(w, r, served)
	if err != nil {
		return err
	}
	if missing := task.Some(project.Missing, 5); missing != "" && !s.warned.Swap(true) { // Label Studio repeats this request before each prediction
		s.logger.Warn("the labelling interface lacks some classes, so they are never predicted", "classes", missing)
	}
	write(w, http.StatusOK, map[string]string{"model_version": s.version(served)})
	return nil
}

// predictTasks answers with a list of predictions for each task. It is empty for a task whose image is faulty, unless that is the only task.
func (s *Server) predictTasks(w http.ResponseWriter, r *http.Request, served *served) error {
	s.metrics.active.Inc()
	defer s.metrics.active.Dec()
	upload := r.Body.(*upload)
	request, project, err := s.readProject(w, r, served)
	if err != nil {
		return err
	}
	results := make([][]labelstudio.Prediction, len(request.Tasks.First))
	if request.Tasks.More { // a single result for several tasks makes Label Studio ask for them one by one
		write(w, http.StatusOK, map[string]any{"results": [][]labelstudio.Prediction{{}}})
		return nil
	}
	q, version := served.predict(task.Options{Top: 1}), s.version(served)
	for i, t := range request.Tasks.First {
		p, err := s.predictTask(r.Context(), upload, q, project, t)
		switch {
		case err == nil:
			results[i] = []labelstudio.Prediction{project.Convert(p, version)}
		case len(results) == 1 || r.Context().Err() != nil:
			return err
		default:
			results[i] = []labelstudio.Prediction{}
			s.logger.Warn("a task gets no prediction", "task", t.ID, "err", asFailure(err))
		}
	}
	write(w, http.StatusOK, map[string]any{"results": results})
	return nil
}

// predictTask fetches a task's image, within the limits of an upload, and predicts it.
func (s *Server) predictTask(ctx context.Context, upload *upload, q question, project *labelstudio.Project, t labelstudio.Task) (task.Prediction, error) {
	defer upload.forget()
	fetching, cancel := context.WithTimeout(ctx, s.config.Timeout)
	defer cancel()
	image := img{name: fmt.Sprint("the image of task ", t.ID)}
	body, err := s.studio.Open(fetching, project, t)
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
