package command

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

func TestNoAddressOfACoordinator(t *testing.T) {
	for _, address := range []string{"127.0.0.1:7070", "localhost", "nats://127.0.0.1:4222", "http://"} {
		f := clusterFlags{addresses: []string{address}, token: "0123456789abcdef"}
		_, err := f.broker(t.Context(), nil, slog.New(slog.DiscardHandler), "w", "s")
		if err == nil || !strings.Contains(err.Error(), "not a valid address") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func TestBrokerIsAskedUntilTheAnswerIsFinal(t *testing.T) {
	var requests atomic.Int32
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		switch requests.Add(1) {
		case 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case 2:
			panic(http.ErrAbortHandler)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	open, unknown := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer open.Close()
	defer unknown.Close()
	for address, want := range map[string]string{open.URL: "401", unknown.URL: "certificate"} {
		var log strings.Builder
		f := clusterFlags{addresses: []string{address}, token: "0123456789abcdef"}
		_, err := f.broker(t.Context(), nil, slog.New(slog.NewTextHandler(&log, nil)), "w", "s")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(log.String(), "retrying") != (address == open.URL) {
			t.Errorf("%s: got %v after %q", address, err, log.String())
		}
	}
}
