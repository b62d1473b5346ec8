package meshlink_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"pupil/allreduce/meshlink"
)

// A probe passes only at the server that has the key, leaves no warning there, and gets no further than the handshake.
func TestProbe(t *testing.T) {
	var log bytes.Buffer
	s, err := meshlink.Listen(meshlink.ServerConfig{Listen: "127.0.0.1:0", Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	if err := meshlink.Probe(t.Context(), s.Addr(), s.PublicKey()); err != nil {
		t.Error(err)
	}
	conn, err := tls.Dial("tcp", s.Addr(), &tls.Config{ServerName: "probe.ring", InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	if n, err := conn.Read(make([]byte, 1)); n > 0 || err == nil {
		t.Error("the server greets a probe")
	}
	_ = conn.Close() // the server has closed it
	if err := s.Close(); err != nil || log.Len() > 0 {
		t.Errorf("error %v; log: %s", err, log.String())
	}

	mute, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer mute.Close()
	for want, address := range map[string]string{"refused": s.Addr(), "another process": listen(t).Addr(), "no answer": mute.Addr().String()} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		if err := meshlink.Probe(ctx, address, s.PublicKey()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
		cancel()
	}
}
