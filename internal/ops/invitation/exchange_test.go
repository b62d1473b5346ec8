package invitation_test

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/peer/peertest"
	"pupil/internal/ops/certificate"
	"pupil/internal/ops/invitation"
	"pupil/internal/tools/testlimit"
)

// TestNothingIsSentToImpostors: anyone can present the cluster's CA, and every worker has a certificate from it.
func TestNothingIsSentToImpostors(t *testing.T) {
	ours, theirs := peertest.Authority(t), peertest.Authority(t)
	must := func(p certificate.Pair, err error) certificate.Pair {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	host := func(a *certificate.Authority, name string) certificate.Pair {
		return must(a.Issue(certificate.Request{Hosts: []string{name}}, time.Now()))
	}
	csr, key, err := certificate.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	worker, err := ours.SignClient(csr, "127.0.0.1", time.Now())
	for name, x := range map[string]struct {
		pair      certificate.Pair
		presented *certificate.Authority
		want      string
	}{
		"another cluster":  {host(theirs, "127.0.0.1"), theirs, "fingerprint"},
		"a copy of our CA": {host(theirs, "127.0.0.1"), ours, "unknown authority"},
		"another host":     {host(ours, "10.0.0.1"), ours, "not 127.0.0.1"},
		"a worker":         {must(certificate.Pair{Certificate: worker, Key: key}, err), ours, "SANs"},
	} {
		t.Run(name, func(t *testing.T) {
			chain, err := tls.X509KeyPair(append(x.pair.Certificate, must(x.presented.Pair()).Certificate...), x.pair.Key)
			if err != nil {
				t.Fatal(err)
			}
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer l.Close()
			received := make(chan []byte, 1)
			go func() {
				if c, err := l.Accept(); err == nil {
					defer c.Close()
					data, _ := io.ReadAll(tls.Server(c, &tls.Config{Certificates: []tls.Certificate{chain}}))
					received <- data
				}
			}()
			i := invitation.Invitation{Addresses: []string{"https://" + l.Addr().String()}, Fingerprint: ours.Fingerprint()}
			if _, err := i.Accept(t.Context(), "b", csr); err == nil || !strings.Contains(err.Error(), x.want) || !strings.Contains(err.Error(), "nothing was sent") {
				t.Errorf("got %v; want %q", err, x.want)
			}
			if data := testlimit.Receive(t, received, "the end of the connection"); len(data) > 0 {
				t.Errorf("the server received %q", data)
			}
		})
	}
}
