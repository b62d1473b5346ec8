package serve_test

import (
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/internal/data/images"
	"pupil/internal/learn/cascade"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task/classes"
	"pupil/internal/tools/testcascade"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

// cascaded is a cascade with an image that its student is sure of, and one that goes to its teacher.
type cascaded struct {
	*model.Predictor
	sure, unsure []byte
}

func openCascade(t *testing.T) (c cascaded) {
	t.Helper()
	m, err := inference.Open(t.Context(), testcascade.Write(t, "../../deploy/examples/fashion-teacher", 0))
	if err == nil {
		c.Predictor, err = m.OpenPredictor(t.Context(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.sure, c.unsure = square(t, 1), square(t, 9)
	wide, narrow := cascade.Gap(c.result(t, c.sure).Logits), cascade.Gap(c.result(t, c.unsure).Logits)
	if wide < narrow {
		c.sure, c.unsure = c.unsure, c.sure
	}
	c.Classifier.Cascade().Threshold = (wide + narrow) / 2
	return c
}

// result is what worker predict computes.
func (c cascaded) result(t *testing.T, image []byte) (r model.Result) {
	t.Helper()
	err := c.Results(t.Context(), images.FromItems(nil, images.Of("image", -1, image)), model.StreamConfig{}).Each(func(one model.Result) error {
		r = one
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// predict returns the best class of each image, and who has answered.
func (r *running) predict(files ...[]byte) (all []classes.Prediction, by string) {
	r.t.Helper()
	kind, body := form(r.t, files...)
	code, data := r.post("/v1/predict?top=1", kind, body)
	var answer struct{ Results []classes.Prediction }
	if testfile.JSON(r.t, data, &answer); code != http.StatusOK {
		r.t.Errorf("%d %s", code, data)
	}
	for _, p := range answer.Results {
		by = strings.TrimSpace(by + " " + p.AnsweredBy)
	}
	return answer.Results, by
}

// shows checks that the answer at a path has some texts.
func (r *running) shows(path string, texts ...string) {
	r.t.Helper()
	_, body := r.do(r.request(http.MethodGet, path, "", nil))
	for _, text := range texts {
		if !strings.Contains(string(body), text) {
			r.t.Errorf("%s lacks %q", path, text)
		}
	}
}

func TestCascadeAnswersAsPredictDoes(t *testing.T) {
	c := openCascade(t)
	kept := make(chan []float32, 10)
	r := with(t, c.Model, c.Classifier, nil, func(config *serve.Config) {
		config.Keep = func(_ []byte, features []float32) { kept <- features }
	})
	files := [][]byte{c.sure, c.unsure, c.sure, c.sure}
	all, by := r.predict(files...)
	for i, p := range all {
		if want := c.Predict(c.result(t, files[i])).(classes.Prediction); !reflect.DeepEqual(p.Classes, want.Classes) {
			t.Errorf("image %d has %+v, not %+v", i, p, want)
		}
	}
	if code, _ := r.post("/v1/features", "image/png", c.unsure); code != http.StatusOK || by != "student teacher student student" {
		t.Errorf("answered by %s; features have the status %d", by, code)
	}
	if len(kept) != 1 || !slices.Equal(<-kept, c.result(t, c.unsure).Teacher.Pooled) {
		t.Error("the teacher has not computed just the unsure image of the prediction")
	}
	r.shows("/metrics", `answers_total{answered_by="student"} 3`, `answers_total{answered_by="teacher"} 1`, "teacher_share 0.25", "teacher_queue_images 0")
	r.shows("/v1/info", `"teacher":{"architecture":"`+c.Classifier.Cascade().Teacher.Model.Config.Architecture)
}

// stalled starts a server whose teacher stays busy with its first image until resume is called. It returns once the request for that image is waiting.
func stalled(t *testing.T, c cascaded, change func(*serve.Config)) (r *running, resume func(), first <-chan string) {
	t.Helper()
	busy, free, answered := make(chan struct{}, 10), make(chan struct{}), make(chan string, 1)
	r = with(t, c.Model, c.Classifier, nil, func(config *serve.Config) {
		config.Timeout, config.Keep = time.Minute, func([]byte, []float32) { busy <- struct{}{}; <-free }
		change(config)
	})
	resume = sync.OnceFunc(func() { close(free) })
	t.Cleanup(resume)
	go func() {
		_, by := r.predict(c.unsure)
		answered <- by
	}()
	<-busy
	return r, resume, answered
}

func TestSureImagesDoNotWaitForTheTeacher(t *testing.T) {
	c := openCascade(t)
	r, resume, first := stalled(t, c, func(config *serve.Config) { config.Threads, config.Requests, config.TeacherQueue = 1, 1, 0 })
	if _, by := r.predict(c.sure, c.unsure); by != "student student" {
		t.Errorf("with a full queue, answered by %s", by)
	}
	r.shows("/metrics", `overflows_total{reason="full"} 1`, "teacher_queue_images 1")
	if resume(); <-first != "teacher" {
		t.Error("the teacher has not answered the request that waited")
	}
}

func TestStudentAnswersIfTheTeacherIsLate(t *testing.T) {
	r, _, first := stalled(t, openCascade(t), func(config *serve.Config) { config.Timeout = 2 * time.Second })
	if by := <-first; by != "student" {
		t.Errorf("answered by %s", by)
	}
	r.shows("/metrics", `overflows_total{reason="timeout"} 1`, `answers_total{answered_by="teacher"} 0`)
}

func TestStudentAnswersAtShutdown(t *testing.T) {
	r, _, first := stalled(t, openCascade(t), func(config *serve.Config) { config.Drain = 2 * time.Second })
	if r.end(); <-first != "student" {
		t.Error("the request that waited for the teacher has no answer")
	}
}

func TestServerSaysWhichModelAnswers(t *testing.T) {
	c := openCascade(t)
	r, id := with(t, c.Model, c.Classifier, nil, nil), `"model_id":"`+c.Model.ID(c.Classifier)+`"`
	r.shows("/v1/info", id, `"origin":[{"role":"weights","name":"unknown"`, `"licences":["unknown"]`)
	if _, body := r.post("/v1/predict", "image/png", c.sure); !strings.Contains(string(body), id) {
		t.Errorf("%.200s lacks %s", body, id)
	}
}

func TestServerKeepsItsTeacher(t *testing.T) {
	c, again := openCascade(t), openCascade(t)
	s, err := serve.New(c.Model, c.Classifier, nil, serve.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Replace(again.Classifier, nil); err != nil || again.Classifier.Cascade().Teacher.Model != c.Classifier.Cascade().Teacher.Model {
		t.Errorf("the same teacher is in memory twice, or refused: %v", err)
	}
	if s, err = serve.New(c.Model, nil, nil, serve.DefaultConfig()); err == nil {
		err = s.Replace(c.Classifier, nil)
	}
	if err == nil || !strings.Contains(err.Error(), "restart the server") {
		t.Errorf("a new teacher: %v", err)
	}
}

// TestQuickStudentAnswersAsPredictDoes: that holds within a batch that also has images for the student. Features and heat maps are the student's.
func TestQuickStudentAnswersAsPredictDoes(t *testing.T) {
	m, err := inference.Open(t.Context(), testcascade.Quicken(t, testcascade.Run(t, "../../deploy/examples/fashion-teacher"), 0, ""))
	var c cascaded
	if err == nil {
		c.Predictor, err = m.OpenPredictor(t.Context(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.sure, c.unsure = square(t, 1), square(t, 9)
	wide, narrow := cascade.Gap(c.result(t, c.sure).Logits), cascade.Gap(c.result(t, c.unsure).Logits)
	if c.Classifier.Quick().Threshold = (wide + narrow) / 2; wide < narrow {
		c.sure, c.unsure = c.unsure, c.sure
	}
	r, files := with(t, c.Model, c.Classifier, nil, func(*serve.Config) {}), [][]byte{c.sure, c.unsure, c.sure, c.unsure}
	all, by := r.predict(files...)
	for i, p := range all {
		if want := c.Predict(c.result(t, files[i])).(classes.Prediction); !reflect.DeepEqual(p.Classes, want.Classes) || by != "quick student quick student" {
			t.Errorf("image %d has %+v, not %+v; the answers are by %s", i, p, want, by)
		}
	}
	for path, want := range map[string]string{"/v1/features": `"features":[`, "/v1/predict?explain=true": `"explanation"`} {
		if code, body := r.post(path, "image/png", c.sure); code != http.StatusOK || !strings.Contains(string(body), want) || strings.Contains(string(body), "quick") {
			t.Errorf("%s: %d %.200s", path, code, body)
		}
	}
	r.shows("/v1/info", `"student_share":0.25`)
	r.shows("/metrics", `answers_total{answered_by="quick"} 2`, `answers_total{answered_by="student"} 3`)
}
