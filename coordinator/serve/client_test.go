package serve_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/ops/freeport"
	"pupil/worker/agent"
)

// TestLostAnswer: what a proxy has carried out, and lost the answer of, is asked again, and gets the answer of the first time.
func TestLostAnswer(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	behind, err := url.Parse("http://" + c.nodes[0].config.Listen)
	if err != nil {
		t.Fatal(err)
	}
	var lose atomic.Bool
	proxy := httputil.NewSingleHostReverseProxy(behind)
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.StatusCode == http.StatusOK && r.Request.URL.Path != "/healthz" && lose.Swap(false) {
			return errors.New("lost") // which the proxy reports as 502
		}
		return nil
	}
	address := freeport.Loopback(t)
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: proxy}
	go func() { _ = server.Serve(l) }()
	t.Cleanup(func() { _ = server.Close() })
	client := c.connect("http://" + address)

	lose.Store(true)
	made, err := client.AddToken(t.Context(), api.Token{Name: "anna", Role: cluster.Viewer})
	if err != nil || lose.Load() {
		t.Fatalf("the answer was lost: %t; error %v", !lose.Load(), err)
	}
	hers, err := api.NewClient(api.Config{Addresses: []string{"http://" + address}, Token: made.Secret})
	if err != nil {
		t.Fatal(err)
	}
	defer hers.Close()
	if _, err := hers.Status(t.Context()); err != nil {
		t.Errorf("the token of the second answer opens nothing: %v", err)
	}
	lose.Store(true)
	if left, err := client.RemoveToken(t.Context(), "anna"); err != nil || len(left) != 0 {
		t.Errorf("removed with a lost answer: %+v, error %v", left, err)
	}
	var apiErr *api.Error
	if _, err := client.RemoveToken(t.Context(), "anna"); !errors.As(err, &apiErr) || apiErr.Code != api.NotFound {
		t.Errorf("removed twice: error %v", err)
	}
}

// TestSilentCoordinator: one that takes connections and says nothing, as a stopped process does, holds up no request.
func TestSilentCoordinator(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	client := c.connect("http://"+l.Addr().String(), "http://"+c.nodes[0].config.Listen)
	if _, err := client.Status(t.Context()); err != nil {
		t.Error(err)
	}
	if _, err := client.AddToken(t.Context(), api.Token{Name: "anna", Role: cluster.Viewer}); err != nil {
		t.Error(err)
	}
}

// TestQuietEvents: who follows events hears at once that somebody is there, also while nothing happens.
func TestQuietEvents(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.until("a leader", func(*api.Status) bool { return true })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.nodes[0].config.Listen+"/v1/events?follow=true&after=1000000", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if kind := answer.Header.Get("Content-Type"); answer.StatusCode != http.StatusOK || kind != "application/x-ndjson" {
		t.Errorf("answer %s, %s", answer.Status, kind)
	}
}

// TestEvents: all events of a command are reported, each once, also to who follows them over connections that end after three.
func TestEvents(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.work("w0", restored{trainer{steps: 2}})
	if _, err := c.client.Submit(t.Context(), c.submission("anna")); err != nil {
		t.Fatal(err)
	}
	c.until("its end", func(s *api.Status) bool { return len(s.Runs) == 1 && s.Runs[0].Phase.Over() })
	var want []api.Event
	if err := c.client.Events(t.Context(), 0, false, func(e *api.Event) error { want = append(want, *e); return nil }); err != nil {
		t.Fatal(err)
	}
	pair := slices.IndexFunc(want, func(e api.Event) bool { return strings.HasSuffix(e.Text, "from a checkpoint") })
	if pair < 1 || want[pair-1].Sequence != want[pair].Sequence {
		t.Fatalf("no two events of one command in %+v", want)
	}

	short := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.URL.Scheme, r.URL.Host, r.RequestURI = "http", c.nodes[0].config.Listen, ""
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Error(err)
			return
		}
		defer answer.Body.Close()
		lines := bufio.NewScanner(answer.Body)
		for range 3 {
			if lines.Scan() {
				fmt.Fprintln(w, lines.Text())
				if err := http.NewResponseController(w).Flush(); err != nil {
					return
				}
			}
		}
	}))
	defer short.Close()
	var got []api.Event
	done := errors.New("done")
	err := c.connect(short.URL).Events(t.Context(), 0, true, func(e *api.Event) error {
		if got = append(got, *e); len(got) == len(want) {
			return done
		}
		return nil
	})
	if !errors.Is(err, done) || !reflect.DeepEqual(got, want) {
		t.Errorf("followed %+v, error %v; want %+v", got, err, want)
	}
}

// restored trains from a checkpoint.
type restored struct{ trainer }

func (r restored) Train(ctx context.Context, a agent.Assignment, s agent.Session) (agent.Outcome, error) {
	s.Began(0, "a checkpoint")
	return r.trainer.Train(ctx, a, s)
}

// TestResumeFindsItsRun: a run knows where it lies, and one that never was is not begun by mistake.
func TestResumeFindsItsRun(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	c.until("a leader", func(*api.Status) bool { return true })
	in := c.submission("anna")
	in.Storage = "file://" + filepath.ToSlash(filepath.Join(t.TempDir(), "elsewhere"))
	if _, err := c.client.Submit(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	if _, err := c.client.Cancel(t.Context(), in.Run, "enough"); err != nil {
		t.Fatal(err)
	}
	c.until("its end", func(s *api.Status) bool { return len(s.Runs) == 1 && s.Runs[0].Phase.Over() })
	again := in
	again.Storage, again.Resume = "", true
	r, err := c.client.Submit(t.Context(), again)
	if err != nil || r.Storage != in.Storage {
		t.Errorf("resumed in %+v, error %v; want %s", r, err, in.Storage)
	}
	never := c.submission("bert")
	never.Resume = true
	var apiErr *api.Error
	if _, err := c.client.Submit(t.Context(), never); !errors.As(err, &apiErr) || !strings.Contains(apiErr.Text, "has no run to resume") {
		t.Errorf("a run that never was: error %v", err)
	}
}
