package serve

import (
	"errors"
	"io"
	"net"
	"net/http"
	"time"
)

// longest is how many times Config.Timeout a request may take to arrive: a phone in the country is slow, and not silent.
const longest = 30

// upload is the body of a request. It may be slow, but not silent for longer than a timeout.
type upload struct {
	io.ReadCloser
	control *http.ResponseController
	timeout time.Duration
	end     time.Time
	over    bool // nothing more comes
	refused bool // what comes is dropped
	server  *Server
	held    int64 // bytes that have come and are kept
	taken   int64 // of the server's memory
}

// receive lets a request's body arrive, whatever becomes of the request.
func (s *Server) receive(w http.ResponseWriter, r *http.Request) *upload {
	u := &upload{ReadCloser: r.Body, control: http.NewResponseController(w), timeout: s.config.Timeout, end: time.Now().Add(longest * s.config.Timeout), server: s}
	r.Body = u
	if r.ContentLength != 0 { // also where nobody reads it: the server does, before it answers
		_ = u.control.SetReadDeadline(time.Now().Add(u.timeout))
	}
	return u
}

func (u *upload) Read(p []byte) (int, error) {
	now := time.Now()
	until := now.Add(u.timeout)
	if until.After(u.end) {
		until = u.end
	}
	_ = u.control.SetReadDeadline(until) // a test's recorder has none
	n, err := u.ReadCloser.Read(p)
	u.over = u.over || err != nil
	if err == io.EOF {
		_ = u.control.SetReadDeadline(time.Time{}) // the server reads on, to see whether the client hangs up, and would take the deadline's end for that
	}
	u.prolong()
	if u.refused {
		return n, err
	}
	if _, err := u.Write(p[:n]); err != nil {
		return n, err
	}
	var broken *net.OpError
	if err == io.ErrUnexpectedEOF || errors.As(err, &broken) && !broken.Timeout() {
		return n, &failure{gone, "gone", "the connection closed before the request was complete"}
	}
	return n, err
}

// prolong starts the time for the response afresh.
func (u *upload) prolong() { _ = u.control.SetWriteDeadline(time.Now().Add(2*u.timeout + time.Second)) }

// Write counts bytes that the request now holds against the limit of all requests.
func (u *upload) Write(p []byte) (int, error) {
	u.held += int64(len(p))
	if most := int64(u.server.config.Requests) * u.server.config.MaxBody; u.server.held.Add(int64(len(p))) > most && len(p) > 0 {
		return 0, u.server.busy()
	}
	if err := u.take(uploadCost * int64(len(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// forget takes the bytes for no longer kept.
func (u *upload) forget() {
	u.server.memory.waiting.Add(-u.taken)
	u.taken = 0
	u.exempt()
}

// exempt stops counting the bytes against the limit of all uploads. They still take memory.
func (u *upload) exempt() {
	u.server.held.Add(-u.held)
	u.held = 0
}

// rest reads what is left of a refused request: a client that still sends, or a proxy, would see a broken connection and not the answer.
func (u *upload) rest(r *http.Request, most int64) {
	if u.over || r.ContentLength == 0 || r.ContentLength > most || r.Header.Get("Expect") != "" { // who asks first waits for the answer
		return
	}
	u.forget()
	u.refused = true
	_, _ = io.CopyN(io.Discard, u, most)
}
