package api_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"pupil/coordinator/api"
)

// A request whose answer breaks off, or that a proxy turns away for now, is sent again under its first name.
func TestBrokenAnswersAreAskedAgain(t *testing.T) {
	var names []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/healthz" {
			return
		}
		switch names = append(names, r.Header.Get(api.RequestID)); len(names) {
		case 1, 2:
			w.WriteHeader([]int{http.StatusOK, http.StatusInternalServerError}[len(names)-1])
			fmt.Fprint(w, `{"ru`)
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		case 3:
			w.WriteHeader(http.StatusTooManyRequests)
		default:
			fmt.Fprint(w, `{"run": "cats"}`)
		}
	}))
	defer server.Close()
	c, err := api.NewClient(api.Config{Addresses: []string{server.URL}, Token: "any"})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	run, err := c.Cancel(t.Context(), "cats", "")
	if server.Close(); err != nil || run.Run != "cats" || len(slices.Compact(names)) != 1 {
		t.Errorf("%+v, %v after the requests %q", run, err, names)
	}
}
