package meshlink

import (
	"errors"
	"os"
	"testing"

	"pupil/allreduce"
)

// A process that was frozen finds the handshake of its spare inbox timed out, or the connection closed by the server.
func TestSpoiledSpares(t *testing.T) {
	server, err := Listen(ServerConfig{Listen: "127.0.0.1:0", Plain: true})
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	openWith := func(spares ...spare) (*inbox, error) {
		s := &Server{spare: make(chan spare, len(spares))}
		for _, next := range spares {
			s.spare <- next
		}
		return s.open(t.Context(), "ring")
	}
	late, cut := spare{err: os.ErrDeadlineExceeded}, <-server.spare
	if err := cut.in.client.conn.Close(); err != nil {
		t.Fatal(err)
	}
	for _, spoiled := range []spare{late, cut} {
		in, err := openWith(spoiled, <-server.spare)
		if err != nil {
			t.Fatal(err)
		}
		if err := in.send([]byte("sum")); err != nil {
			t.Error(err)
		}
		if m, err := in.receive(t.Context()); string(m) != "sum" {
			t.Errorf("the inbox gives %q, %v", m, err)
		}
		in.close()
	}
	if _, err := openWith(late, late); !errors.Is(err, allreduce.ErrLinkClosed) || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("two failures give %v, which would fail the job instead of interrupting it", err)
	}
}
