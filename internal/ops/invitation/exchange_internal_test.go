package invitation

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestPassingFailuresAreTriedAgain(t *testing.T) {
	var requests atomic.Int32
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		i := requests.Add(1) - 1
		w.WriteHeader([]int{http.StatusTooManyRequests, http.StatusRequestTimeout, http.StatusOK, http.StatusOK}[i])
		_, _ = io.WriteString(w, []string{"", "", `{"na`, `{"name":"w"}`}[i])
	}))
	defer server.Close()
	x := exchange{addresses: []string{server.URL}, trust: func(string) *tls.Config { return server.Client().Transport.(*http.Transport).TLSClientConfig }}
	var g Grant
	if err := x.post(t.Context(), "/v1/join", Application{}, &g); err != nil || g.Name != "w" {
		t.Errorf("got %+v, %v", g, err)
	}
}
