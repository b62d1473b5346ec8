package serve

import (
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"

	"pupil/internal/base/plain"
	"pupil/internal/job/card"
	"pupil/internal/job/learned"
	"pupil/internal/task/overlay"
)

//go:embed openapi.json
var openapi []byte

//go:embed page.html
var page []byte

// Handler is the server's interface. It answers images only while Run runs.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	for pattern, handler := range s.routes() {
		method, path, _ := strings.Cut(pattern, " ")
		mux.Handle(pattern, handler)
		mux.Handle(path, only(method))
	}
	mux.HandleFunc("/", nowhere)
	return s.ownSite(s.shared(s.counted(mux)))
}

// only answers a path's requests by any other method.
func only(method string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Allow", method)
		fail(w, &failure{http.StatusMethodNotAllowed, "wrong_method", fmt.Sprintf("%s accepts %s, not %s", r.URL.Path, method, r.Method)})
	}
}

// nowhere answers where there is nothing else.
func nowhere(w http.ResponseWriter, r *http.Request) {
	fail(w, &failure{http.StatusNotFound, "no_path", fmt.Sprintf("there is no %s; see /openapi.json for the available routes", r.URL.Path)})
}

// routes are the patterns that are served.
func (s *Server) routes() map[string]http.Handler {
	scrape := promhttp.HandlerFor(s.metrics.registry, promhttp.HandlerOpts{})
	return map[string]http.Handler{
		"GET /{$}":          http.HandlerFunc(servePage),
		"GET /healthz":      http.HandlerFunc(healthz),
		"GET /readyz":       http.HandlerFunc(s.readyz),
		"GET /openapi.json": http.HandlerFunc(describe),
		"GET /metrics":      s.guarded(scrape.ServeHTTP),
		"GET /v1/info":      s.guarded(s.info),
		"POST /v1/features": s.guarded(s.answering(s.featuring)),
		"POST /v1/predict":  s.guarded(s.answering(s.predicting)),
		"POST /v1/classify": s.guarded(s.answering(s.classifying)),
		"POST /v1/identify": s.guarded(s.answering(s.identifying)),

		"POST /v1/vision/detection":      s.admitted(s.detect, failDeepStack),
		"POST /v1/vision/custom/{model}": s.admitted(s.detect, failDeepStack),

		"GET /label-studio/health":   s.forLabelStudio(healthy),
		"POST /label-studio/setup":   s.forLabelStudio(s.setUpProject),
		"POST /label-studio/predict": s.forLabelStudio(s.predictTasks),
		"POST /label-studio/webhook": http.HandlerFunc(healthz), // events come without a token, and are ignored
	}
}

func healthz(w http.ResponseWriter, _ *http.Request) { write(w, http.StatusOK, status{"alive"}) }

func describe(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(openapi)
}

type status struct {
	Status string `json:"status"`
}

func (s *Server) readyz(w http.ResponseWriter, _ *http.Request) {
	s.watched.Store(true)
	if !s.ready.Load() {
		write(w, http.StatusServiceUnavailable, status{"not ready"})
		return
	}
	write(w, http.StatusOK, status{"ready"})
}

func servePage(w http.ResponseWriter, _ *http.Request) {
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; "+
		"img-src blob: data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(page)
}

// counted measures and logs every request, by the pattern that it met: a client cannot make up more of them.
func (s *Server) counted(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		id := s.identity(r)
		w.Header().Set(requestID, id)
		body := s.receive(w, r)
		defer body.forget()
		seen := &recorder{ResponseWriter: w, code: http.StatusOK, refused: func() { body.rest(r, 4*s.config.MaxBody) }}
		mux.ServeHTTP(seen, r)
		path := "other"
		if _, after, ok := strings.Cut(r.Pattern, " "); ok {
			path = strings.TrimSuffix(after, "{$}")
		}
		took := time.Since(start)
		s.metrics.requests.WithLabelValues(path, strconv.Itoa(seen.code)).Inc()
		s.metrics.seconds.WithLabelValues(path).Observe(took.Seconds())
		s.logger.Debug("request", "id", id, "method", r.Method, "path", r.URL.Path, "status", seen.code, "took", took, "from", r.RemoteAddr)
	})
}

// requestID is the header with the name of a request, which clients and proxies may give.
const requestID = "X-Request-ID"

// identity is the client's name for a request where it is short and plain, or a number of this server's.
func (s *Server) identity(r *http.Request) string {
	given := r.Header.Get(requestID)
	odd := func(c rune) bool { return c <= ' ' || c > '~' }
	if given != "" && len(given) <= 128 && !strings.ContainsFunc(given, odd) {
		return given
	}
	return fmt.Sprintf("%x-%d", s.started, s.numbers.Add(1))
}

// recorder remembers the status.
type recorder struct {
	http.ResponseWriter
	code    int
	refused func() // called before a refusal is written
}

func (r *recorder) WriteHeader(code int) {
	r.code = code
	if code >= http.StatusBadRequest {
		r.refused()
	}
	r.ResponseWriter.WriteHeader(code)
}

// Unwrap lets http.ResponseController through.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

// guarded asks for a token, where there are some.
func (s *Server) guarded(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.accepts(bearer(r)) {
			w.Header().Set("WWW-Authenticate", `Bearer realm="pupil"`)
			fail(w, unauthorized("Authorization: Bearer TOKEN"))
			return
		}
		next(w, r)
	})
}

// bearer returns the token of a request's header, or "".
func bearer(r *http.Request) string {
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") { // RFC 9110: in any case
		return token
	}
	return ""
}

// accepts reports whether a token is valid, or none is needed. Digests are looked up, so that the time reveals nothing of the tokens.
func (s *Server) accepts(token string) bool {
	tokens := *s.tokens.Load()
	return len(tokens) == 0 || tokens[sha256.Sum256([]byte(token))]
}

func unauthorized(how string) error {
	return &failure{http.StatusUnauthorized, "unauthorized", "send a valid token: " + how}
}

// top is the query's number of answers an image.
func top(r *http.Request, usual int) (int, error) {
	text := r.URL.Query().Get("top")
	if text == "" {
		return usual, nil
	}
	k, err := strconv.Atoi(text)
	if err != nil || k < 1 || k > 1000 {
		return 0, &failure{http.StatusBadRequest, "bad_request", fmt.Sprintf("top is %q; give 1 to 1000", text)}
	}
	return k, nil
}

// information is what /v1/info reports.
type information struct {
	card.Summary

	Student      string   `json:"student"`        // digest
	Head         string   `json:"head,omitempty"` // digest of the classifier's file
	Architecture string   `json:"architecture"`
	Features     int      `json:"features"`
	Task         string   `json:"task,omitempty"` // of the classifier
	Classes      []string `json:"classes"`        // [] unless the task is classes
	Tags         []string `json:"tags,omitempty"`
	Legend       []key    `json:"legend,omitempty"` // of masks or boxes, in the order of a mask's indices
	Identities   int      `json:"identities"`       // 0 without a gallery
	Faces        bool     `json:"faces,omitempty"`  // the gallery is of faces
	MaxImages    int      `json:"max_images"`
	MaxBytes     int64    `json:"max_bytes"`
	MaxPixels    int      `json:"max_pixels"`
	Version      string   `json:"version"`

	Quick   *quickInformation   `json:"quick,omitempty"`
	Teacher *teacherInformation `json:"teacher,omitempty"` // of a cascade
}

type quickInformation struct {
	Threshold float64 `json:"threshold"`
	Share     float64 `json:"student_share"` // of the held-out images
}

type teacherInformation struct {
	Architecture string  `json:"architecture"`
	Threshold    float64 `json:"threshold"`
	Share        float64 `json:"share"` // of the held-out images
	MaxQueue     int     `json:"max_queue"`
}

func (s *Server) info(w http.ResponseWriter, r *http.Request) {
	sources, err := learned.OriginOf(r.Context(), s.model)
	if err != nil {
		fail(w, err)
		return
	}
	i := information{
		Student: s.model.Digest, Architecture: s.model.Config.Architecture, Features: s.model.Network.Features(),
		Classes: []string{}, MaxImages: s.config.Images, MaxBytes: s.config.MaxBody, MaxPixels: s.config.Pixels,
		Version: s.config.Version,
	}
	served := s.served.Load()
	i.Summary = card.Summary{ID: served.id, Origin: sources, Licences: sources.Licences()}
	if p := served.predictor; p != nil {
		i.Task, i.Head = p.Task().Name(), served.head()
		switch traits, names := p.Task().Traits(), p.Classifier.Classes; {
		case traits.ByClass:
			i.Classes = names
		case traits.Dense:
			i.Features, i.Legend = 0, legend(names)
		case traits.MultiLabel:
			i.Tags = names
		}
	}
	if p := served.predictor; p != nil && p.Classifier.Quick() != nil {
		i.Quick = &quickInformation{p.Classifier.Quick().Threshold, p.Classifier.Quick().Share}
	}
	if c := served.cascade(); c != nil {
		i.Teacher = &teacherInformation{c.Teacher.Model.Config.Architecture, c.Threshold, c.Share(), s.config.TeacherQueue}
	}
	i.Identities, i.Faces = served.identities, served.faces != nil
	write(w, http.StatusOK, i)
}

// key is a class of a map, with the colour that it is drawn in.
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

// failure is an answer that is not a result.
type failure struct {
	code    int
	Code    string `json:"code"`
	Message string `json:"message"`
}

func (f *failure) Error() string { return f.Message }

// asFailure returns an error as a client gets it.
func asFailure(err error) *failure {
	if f, ok := errors.AsType[*failure](err); ok {
		return &failure{f.code, f.Code, plain.Short(f.Message)}
	}
	return &failure{http.StatusInternalServerError, "internal", plain.Short(err.Error())}
}

func fail(w http.ResponseWriter, err error) {
	f := asFailure(err)
	write(w, f.code, map[string]*failure{"error": f})
}

func write(w http.ResponseWriter, code int, body any) {
	data, err := json.Marshal(body)
	if err != nil {
		code, data = http.StatusInternalServerError, []byte(`{"error":{"code":"internal","message":"the response cannot be written"}}`)
	}
	if code == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_, _ = w.Write(append(data, '\n'))
}
