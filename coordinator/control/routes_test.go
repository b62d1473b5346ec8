package control_test

import (
	"log/slog"
	"net"
	"strconv"
	"testing"
	"time"

	"pupil/coordinator/control"
	"pupil/coordinator/peer/peertest"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testfile"
)

// TestBrokersOfAGrowingCluster: brokers that know only the first one, by name, connect to each other by address, each with a certificate of its own.
func TestBrokersOfAGrowingCluster(t *testing.T) {
	t.Parallel()
	ca, users, warnings := peertest.Authority(t), control.NewCredentials(), &lines{heard: make(chan struct{})}
	root, err := ca.Pair()
	if err != nil {
		t.Fatal(err)
	}
	hosts := []string{"localhost", "127.0.0.1", "third.example"} // the last is only a name in a certificate
	var all []*control.Broker
	var first []string
	for _, host := range hosts {
		files := peertest.Certificates(t, host)
		testfile.Write(t, files.Authority, root.Certificate)
		peertest.Issue(t, ca, files, host, time.Now())
		port := portOf(t, freeport.Loopback(t))
		b, err := control.StartBroker(control.BrokerOptions{
			Credentials: &users, Name: host, TLS: peertest.Open(t, files), Logger: slog.New(slog.NewTextHandler(warnings, nil)),
			Routes: &control.Routes{Host: "127.0.0.1", Port: port, Peers: first, Growing: true},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(b.Close)
		if all = append(all, b); first == nil {
			first = []string{net.JoinHostPort(host, strconv.Itoa(port))}
		}
	}
	reaches(t, all[0], 2)
	for _, b := range all { // as when the coordinators have become members, after their brokers have met
		b.TrustHosts(func() []string { return hosts })
	}
	for _, b := range all {
		reaches(t, b, 2)
	}
	select {
	case <-warnings.heard:
		t.Error("a broker has logged a warning")
	default:
	}
}
