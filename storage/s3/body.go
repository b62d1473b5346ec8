package s3

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
)

// lending is a transport that gives the body of a request back when RoundTrip returns. net/http may still be reading it then, when
// the store has answered before it had all of it, or the connection has broken; but minio-go seeks in it at once, to send it again.
type lending struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (l lending) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || r.Body == http.NoBody {
		return l.RoundTripper.RoundTrip(r)
	}
	body := &lent{body: r.Body}
	defer body.giveBack()
	out := r.WithContext(r.Context()) // a copy: a transport does not change the request
	out.Body = body
	out.GetBody = nil // it would be another body, which nobody gives back
	return l.RoundTripper.RoundTrip(out)
}

var errGivenBack = errors.New("the request is over")

// lent is a body that nobody reads after giveBack.
type lent struct {
	mu   sync.Mutex
	body io.ReadCloser // nil: given back
}

func (l *lent) Read(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.body == nil {
		return 0, errGivenBack
	}
	return l.body.Read(p)
}

func (l *lent) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.body == nil {
		return nil
	}
	return l.body.Close()
}

// giveBack waits for a Read that is under way.
func (l *lent) giveBack() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.body = nil
}

// whole is a transport that reads every response to its end, unless that is an object. minio-go repeats a request that fails, but not one whose response
// breaks off; and the text of an early refusal would be lost once the request's body is given back.
type whole struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (w whole) RoundTrip(r *http.Request) (*http.Response, error) {
	const most = 64 << 20 // a page of a listing has under 2 MB
	answer, err := w.RoundTripper.RoundTrip(r)
	if err != nil || r.Method == http.MethodGet && r.URL.RawQuery == "" && answer.StatusCode < http.StatusMultipleChoices {
		return answer, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(io.LimitReader(answer.Body, most))
	if err != nil && answer.StatusCode != http.StatusForbidden { // after which a store may hang up on an upload
		if errors.Is(err, io.ErrUnexpectedEOF) { // minio-go replaces any error that mentions EOF
			return nil, errCut
		}
		return nil, fmt.Errorf("%w: %w", errCut, err)
	}
	answer.Body = io.NopCloser(bytes.NewReader(text))
	return answer, nil
}

var errCut = errors.New("the response broke off")
