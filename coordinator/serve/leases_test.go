package serve_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/internal/owner"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/remote"
	"pupil/internal/base/system"
	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/task"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/storage"
)

// planner is a user who plans a job.
type planner struct {
	remote.Client
	config plan.Config
}

func (c *cluster3) planner(client *api.Client) *planner {
	p := &planner{API: client, Notice: func(string) {}, Meter: func(string, string) task.Progress { return unseen{} }}
	p.Plan(&p.config)
	c.t.Cleanup(func() { p.Release(c.t.Context()) })
	return p
}

// trial starts a short run on two datasets, and returns where its error will come.
func (c *cluster3) trial(p *planner, train, test string) <-chan error {
	spec, ended := c.submission("trial").Spec, make(chan error, 1)
	spec.Dataset.Train, spec.Dataset.Test = train, test
	go func() { ended <- errorOf(p.config.Extract(c.t.Context(), spec, func(int, int) {})) }()
	return ended
}

// photographs packs an image of a width, and returns the dataset's URL.
func photographs(t *testing.T, width int) string {
	folder, packed := t.TempDir(), system.FileURL(t.TempDir())
	testfile.Write(t, folder+"/a.png", testface.PNG(t, testface.Draw(width, 32)))
	s, err := intake.OpenSource(t.Context(), folder, source.Options{Labels: source.None})
	if err == nil {
		defer s.Close()
		_, _, err = dataset.Import(t.Context(), testbucket.Open(t, packed), s, dataset.ImportOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return packed
}

// slowLink leads to a coordinator. Once its client renews a lease, the link stalls at a chosen request. To the cluster, kill is the end of the client's process.
func (c *cluster3) slowLink(stallsAt func(*http.Request) bool) (client *api.Client, stalled <-chan struct{}, kill func()) {
	renewing, renew := context.WithCancel(c.t.Context())
	stalling, stall := context.WithCancel(c.t.Context())
	alive, die := context.WithCancel(c.t.Context())
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: c.nodes[0].config.Listen})
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method == http.MethodGet && strings.HasPrefix(r.Request.URL.Path, "/v1/leases/") {
			renew()
		}
		return nil
	}
	link := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if stallsAt(r) {
			<-renewing.Done()
			stall()
			<-alive.Done()
		}
		if alive.Err() != nil {
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusForbidden)
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	c.t.Cleanup(link.Close)
	return c.connect(link.URL), stalling.Done(), func() { die(); link.CloseClientConnections() }
}

// stored counts the files of the cluster's storage whose keys contain a text.
func (c *cluster3) stored(text string) int {
	all, err := testbucket.Open(c.t, c.nodes[0].config.Storage).List(c.t.Context(), "")
	if err != nil {
		c.t.Fatal(err)
	}
	return len(slices.DeleteFunc(all, func(o storage.Object) bool { return o.Key == owner.File || !strings.Contains(o.Key, text) }))
}

// TestShortRunsDoNotQueue: without workers, or behind a user's run, the client is told to plan by itself.
func TestShortRunsDoNotQueue(t *testing.T) {
	t.Parallel()
	c, images := newCluster(t, 1), photographs(t, 32)
	c.until("a leader", func(*api.Status) bool { return true })
	p := c.planner(c.client)
	if err := <-c.trial(p, images, ""); !errors.Is(err, plan.ErrNoWorkers) {
		t.Errorf("without workers: %v", err)
	}
	c.work("w", trainer{steps: 2, hold: func(int, int) { <-t.Context().Done() }})
	c.until("the worker", func(s *api.Status) bool { return len(s.Workers) == 1 })
	p.Meter = func(string, string) task.Progress { // a colleague comes during the upload
		if _, err := c.client.Submit(t.Context(), c.submission("long")); err != nil {
			t.Error(err)
		}
		return unseen{}
	}
	p.Plan(&p.config)
	if err := <-c.trial(p, images, ""); !errors.Is(err, plan.ErrNoWorkers) || !strings.Contains(err.Error(), "busy with run long") {
		t.Errorf("behind a user's run: %v", err)
	}
}

// TestLeaseOutlivesItsLeader: the next leader protects a lease's uploads, and deletes the temporary ones at its end.
func TestLeaseOutlivesItsLeader(t *testing.T) {
	t.Parallel()
	c, ctx := newCluster(t, 1), t.Context()
	b := testbucket.Open(t, c.nodes[0].config.Storage)
	err := errors.Join(c.client.SetLease(ctx, "a", api.Lease{Uploads: map[string]bool{"@inputs/sample": true, "@inputs/job": false}}),
		storage.WriteAll(ctx, b, "@inputs/sample/0.tar", nil), storage.WriteAll(ctx, b, "@inputs/job/0.tar", nil))
	c.restart()
	if err := errors.Join(err, errorOf(c.client.DeleteUnused(ctx, false))); err != nil || c.stored(".tar") != 2 {
		t.Errorf("%d of 2 uploads are left; error %v", c.stored(".tar"), err)
	}
	if err := c.client.EndLease(ctx, "a"); err != nil || c.stored("") != 1 || c.stored("job/0.tar") != 1 {
		t.Errorf("%d files are left; error %v", c.stored(""), err)
	}
}
