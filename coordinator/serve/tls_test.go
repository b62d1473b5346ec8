package serve_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/peer/peertest"
	"pupil/coordinator/raftlog"
	"pupil/internal/ops/certificate"
	"pupil/internal/tools/testfile"
)

// tlsCluster forms a cluster with certificates on all ports.
func tlsCluster(t *testing.T, files certificate.Files, changes ...func(*coordinator)) (*cluster3, []string, control.Credentials) {
	t.Helper()
	both := peertest.Open(t, files)
	c := &cluster3{t: t, tls: both}
	users := control.NewCredentials()
	var err error
	if c.broker, err = control.StartBroker(control.BrokerOptions{Credentials: &users, TLS: both}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.broker.Close)
	if c.link, err = control.NewRemote(c.broker.URL(), users, both); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		n := &coordinator{config: c.config(fmt.Sprintf("c%d", i))}
		n.config.TLS = both
		for _, change := range changes {
			change(n)
		}
		c.nodes = append(c.nodes, n)
		c.peers = append(c.peers, raftlog.Peer{ID: n.config.ID, Address: n.config.Raft})
	}
	var addresses []string
	for _, n := range c.nodes {
		n.config.Peers = c.peers
		c.up(n)
		addresses = append(addresses, "https://"+n.config.Listen)
	}
	return c, addresses, users
}

func dialAPI(t *testing.T, source *certificate.Source, patience time.Duration, addresses ...string) *api.Client {
	t.Helper()
	c, err := api.NewClient(api.Config{Addresses: addresses, Token: token, TLS: source, Patience: patience})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// TestTLS: all ports of a cluster take those who show what is asked of them, and nobody else.
func TestTLS(t *testing.T) {
	t.Parallel()
	files := peertest.Certificates(t, "127.0.0.1")
	c, addresses, users := tlsCluster(t, files)
	bare := peertest.Open(t, certificate.Files{Authority: files.Authority}) // commands need no certificate
	for _, a := range addresses {
		if m, err := dialAPI(t, bare, time.Minute, a).Members(t.Context()); err != nil || len(m) != 3 {
			t.Errorf("members %+v, error %v", m, err)
		}
	}
	c.client = dialAPI(t, c.tls, time.Minute, addresses...)
	if !strings.HasPrefix(c.link.URL(), "tls://") {
		t.Errorf("the broker is at %s", c.link.URL())
	}
	c.work("w0", trainer{})
	c.until("a worker", func(s *api.Status) bool { return len(s.Workers) == 1 })

	others := peertest.Open(t, peertest.Certificates(t, "127.0.0.1"))
	for name, source := range map[string]*certificate.Source{"no authority": nil, "another authority": others} {
		if _, err := dialAPI(t, source, time.Nanosecond, addresses...).Members(t.Context()); err == nil ||
			!strings.Contains(err.Error(), "certificate") {
			t.Errorf("HTTP with %s: error %v", name, err)
		}
	}
	for name, source := range map[string]*certificate.Source{"no certificate": bare, "another authority": others} {
		if nc, err := connect(c.link.URL(), users, source); err == nil { // which may say no more than that the other side has hung up
			nc.Close()
			t.Errorf("NATS with %s: error %v", name, err)
		}
	}
}

// connect connects to a broker as a coordinator does.
func connect(url string, users control.Credentials, s *certificate.Source) (*nats.Conn, error) {
	return nats.Connect(url, nats.Secure(s.Client()), nats.UserInfo("coordinator", users.Coordinator))
}

// TestRotation exchanges authority and certificates of a cluster that runs: nobody notices, and new connections use them.
func TestRotation(t *testing.T) {
	t.Parallel()
	files := peertest.Certificates(t, "127.0.0.1")
	c, addresses, users := tlsCluster(t, files)
	c.client = dialAPI(t, c.tls, time.Minute, addresses...)
	step := make(chan struct{})
	c.work("w0", trainer{steps: 4, hold: func(_, n int) {
		if n < 4 {
			<-step
		}
	}})
	if _, err := c.client.Submit(t.Context(), c.submission("a")); err != nil {
		t.Fatal(err)
	}
	at := func(n int) {
		t.Helper()
		s := c.until("a step", func(s *api.Status) bool { return s.Runs[0].Step >= n })
		if len(s.Workers) != 1 || s.Runs[0].Generation != 1 {
			t.Errorf("at step %d: %+v", n, s)
		}
	}
	at(1)
	old := testfile.Read(t, files.Authority)
	next := peertest.Authority(t)
	pair, err := next.Pair()
	if err != nil {
		t.Fatal(err)
	}
	for i, authorities := range [][]byte{append(old, pair.Certificate...), pair.Certificate} {
		testfile.Write(t, files.Authority+".new", authorities)
		if err := os.Rename(files.Authority+".new", files.Authority); err != nil {
			t.Fatal(err)
		}
		peertest.Issue(t, next, files, "127.0.0.1", time.Now())
		step <- struct{}{}
		at(i + 2)
		fresh := dialAPI(t, peertest.Open(t, files), time.Minute, addresses...)
		if m, err := fresh.Members(t.Context()); err != nil || len(m) != 3 {
			t.Errorf("members %+v, error %v", m, err)
		}
		nc, err := connect(c.link.URL(), users, peertest.Open(t, files))
		if err != nil {
			t.Fatal(err)
		}
		nc.Close()
	}
	// One that has expired is refused by those who connect.
	peertest.Issue(t, next, files, "127.0.0.1", time.Now().Add(-2*certificate.HostLife))
	if _, err := dialAPI(t, c.tls, time.Nanosecond, addresses...).Members(t.Context()); err == nil || !strings.Contains(err.Error(), "expired") {
		t.Errorf("HTTP with an expired certificate: error %v", err)
	}
	if nc, err := connect(c.link.URL(), users, c.tls); err == nil || !strings.Contains(err.Error(), "expired") {
		nc.Close()
		t.Errorf("NATS with an expired certificate: error %v", err)
	}
	peertest.Issue(t, next, files, "127.0.0.1", time.Now())
	step <- struct{}{}
	c.until("the end", func(s *api.Status) bool { return s.Runs[0].Phase.Over() })
}
