package stall_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"pupil/internal/base/stall"
)

// Each exchange takes longer than the silence, but only those that stand still fail.
func TestOnlySilenceEndsARequest(t *testing.T) {
	const silence, steps, part = time.Second, 30, 1 << 20
	slowly := func(step func()) {
		pace := time.NewTicker(2 * silence / steps)
		defer pace.Stop()
		for range steps {
			<-pace.C
			step()
		}
	}
	send := func(w http.ResponseWriter) {
		_, _ = w.Write([]byte("x"))
		_ = http.NewResponseController(w).Flush()
	}
	for name, c := range map[string]struct {
		upload int
		serve  http.HandlerFunc
		want   error
	}{
		"a slow upload": {steps * part, func(_ http.ResponseWriter, r *http.Request) {
			slowly(func() { _, _ = io.CopyN(io.Discard, r.Body, part) })
		}, nil},
		"a slow download": {0, func(w http.ResponseWriter, _ *http.Request) { slowly(func() { send(w) }) }, nil},
		"no headers":      {0, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, stall.Err},
		"half a body":     {0, func(w http.ResponseWriter, r *http.Request) { send(w); <-r.Context().Done() }, stall.Err},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewServer(c.serve)
			defer server.Close()
			client := http.Client{Transport: stall.Transport{Base: server.Client().Transport, Silence: silence}}
			answer, err := client.Post(server.URL, "", bytes.NewReader(make([]byte, c.upload)))
			if err == nil {
				defer answer.Body.Close()
				_, err = io.Copy(io.Discard, answer.Body)
			}
			if !errors.Is(err, c.want) {
				t.Errorf("error %v, want %v", err, c.want)
			}
		})
	}
}
