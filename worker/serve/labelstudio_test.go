package serve_test

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"pupil/internal/task/labelstudio"
	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/worker/serve"
)

const boxesInterface = `<View><Image name="i" value="$url"/><RectangleLabels name="r" toName="i"><Label value="Leaf"/></RectangleLabels></View>`

// TestLabelStudioFetchesFromOneAddress has the faults that a real Label Studio does not make. make test-callers has the round trip with that.
func TestLabelStudioFetchesFromOneAddress(t *testing.T) {
	picture := testdense.Picture(t, 90, 70)
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the other server was asked") }))
	defer other.Close()
	mux := http.NewServeMux()
	mux.HandleFunc("/good", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(picture) })
	mux.HandleFunc("/tasks/7/resolve/", func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("fileuri") == "czM6Ly9iL2EucG5n" {
			http.Redirect(w, r, "/good", http.StatusFound)
		}
	})
	mux.HandleFunc("/large", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 30_000)) })
	mux.HandleFunc("/locked", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	mux.Handle("/away", http.RedirectHandler(other.URL, http.StatusFound))
	mux.Handle("/loop", http.RedirectHandler("/loop", http.StatusFound))
	studio := httptest.NewServer(mux)
	defer studio.Close()
	r := detector(t, func(c *serve.Config) { c.LabelStudio, c.MaxBody, c.Images = studio.URL, 20_000, 2 })
	ask := func(urls ...string) []byte {
		var tasks []any
		for _, url := range urls {
			tasks = append(tasks, map[string]any{"id": 7, "data": map[string]string{"url": url}})
		}
		_, body := r.post("/label-studio/predict", "application/json", testfile.Marshal(t, map[string]any{"tasks": tasks, "label_config": boxesInterface}))
		return body
	}
	const found, elsewhere = `"rectanglelabels":["Leaf"]`, "fetched only from"
	host := strings.TrimPrefix(other.URL, "http://")
	for url, want := range map[string]string{
		"/good": found, studio.URL + "/good?d=a b.png": found, "s3://b/a.png": found,
		other.URL: elsewhere, "//" + host: elsewhere, studio.URL + "@" + host: elsewhere, "/away": elsewhere, "file:///image.png": "only from web servers",
		"/loop": "too many redirects", "/large": "more than 20000 bytes", "/locked": "PUPIL_LABEL_STUDIO_TOKEN", "/gone": "404", "": "no URL",
	} {
		if body := ask(url); !bytes.Contains(body, []byte(want)) {
			t.Errorf("%s: %.300s, want %q", url, body, want)
		}
	}
	for _, tt := range []struct {
		urls []string
		want []int // predictions for each task
	}{{[]string{"/gone", "/good"}, []int{0, 1}}, {[]string{"/good", "/good", "/good"}, []int{0}}} {
		var answer struct{ Results [][]labelstudio.Prediction }
		testfile.JSON(t, ask(tt.urls...), &answer)
		if !slices.EqualFunc(answer.Results, tt.want, func(p []labelstudio.Prediction, n int) bool { return len(p) == n }) {
			t.Errorf("%q: %+v", tt.urls, answer)
		}
	}
}

func TestLabelStudioSendsItsTokenAsAPassword(t *testing.T) {
	r := detector(t, func(c *serve.Config) { c.LabelStudio, c.Tokens = "http://127.0.0.1:1", []string{secret} })
	for password, want := range map[string]int{secret: 200, "wrong": 401, "": 401} {
		request := r.request(http.MethodPost, "/label-studio/setup", "application/json", bytes.NewReader(testfile.Marshal(t, map[string]string{"schema": boxesInterface})))
		request.SetBasicAuth("anyone", password)
		if response, body := r.do(request); response.StatusCode != want {
			t.Errorf("%q: %d, %s", password, response.StatusCode, body)
		}
	}
	if code, body := detector(t, nil).post("/label-studio/setup", "", nil); code != http.StatusNotFound || !bytes.Contains(body, []byte("--label-studio")) {
		t.Errorf("without the flag: %d, %s", code, body)
	}
}

func TestLabelStudioShapesOfRequests(t *testing.T) {
	inline := map[string]string{"url": "data:image/png;base64," + base64.StdEncoding.EncodeToString(testdense.Picture(t, 90, 70))}
	unasked := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("an inline image was fetched") }))
	defer unasked.Close()
	r := detector(t, func(c *serve.Config) { c.LabelStudio, c.MaxBody, c.Requests = unasked.URL, 100_000, 2 })
	plain := map[string]any{"id": 1, "data": inline}
	annotated := map[string]any{"id": 1, "data": inline, "annotations": strings.Repeat("x", 30_000)}
	const list, object, oneByOne = `{"results":[[{"result":[{`, `{"results":[{"result":[{`, `{"results":[[]]}`
	for name, c := range map[string]struct {
		tasks   []any
		context any
		want    string
	}{
		"one task":                    {[]any{plain}, nil, list},
		"no task":                     {[]any{}, nil, `{"results":[]}`},
		"interactive":                 {[]any{plain}, map[string]any{"result": []any{}}, object},
		"interactive without context": {[]any{map[string]any{"id": 1, "data": inline, "drafts": []any{}}}, nil, object},
		"a large task":                {[]any{annotated}, nil, list},
		"a few of them":               {slices.Repeat([]any{annotated}, 4), nil, oneByOne},
		"more than the server holds":  {slices.Repeat([]any{annotated}, 100), nil, oneByOne},
	} {
		request := map[string]any{"tasks": c.tasks, "label_config": boxesInterface, "params": map[string]any{"context": c.context}}
		if code, body := r.post("/label-studio/predict", "application/json", testfile.Marshal(t, request)); code != http.StatusOK || !bytes.HasPrefix(body, []byte(c.want)) {
			t.Errorf("%s: %d, %.200s", name, code, body)
		}
	}
}
