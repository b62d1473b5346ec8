package served

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/base/stall"
	"pupil/storage"
)

// Client reaches a cluster's coordinators. It is safe for concurrent use.
type Client struct {
	Addresses []string        // http(s)://host:port, tried in turn
	Current   func() []string // is tried in place of Addresses, where they can change; may be nil
	HTTP      *http.Client
	Token     func(context.Context) (string, error)
	Patience  time.Duration // for which a request is repeated while no coordinator answers
	Silence   time.Duration // after which a request that makes no progress is given up; 0: a minute

	first atomic.Int32 // index of the address that answered last
}

// Storage describes the cluster's storage.
func (c *Client) Storage(ctx context.Context) (*Storage, error) {
	var s Storage
	err := c.do(ctx, request{method: http.MethodGet, path: InfoPath}, decodeInto(&s))
	return &s, err
}

// Bucket returns the bucket that is served below a path.
func (c *Client) Bucket(path string) *Bucket { return &Bucket{client: c, path: path} }

type request struct {
	method, path string
	header       http.Header
	body         *io.SectionReader // nil: none
	sent         func(bytes int64) // may be nil
}

func decodeInto(v any) func(*receiving) error {
	return func(body *receiving) error {
		defer body.Close()
		return json.NewDecoder(body).Decode(v)
	}
}

func discard(body *receiving) error { return body.Close() }

// do repeats a request until take has accepted a response, whose body it must close, or the patience is over.
func (c *Client) do(ctx context.Context, r request, take func(*receiving) error) error {
	const long = 3 // tries of a transfer that outlasts the patience
	var until time.Time
	for tries := 1; ; tries++ {
		began := time.Now()
		at, addresses := int(c.first.Load()), c.Addresses
		if c.Current != nil {
			addresses = c.Current()
		}
		body, err := c.try(ctx, addresses[at%len(addresses)], r)
		if err == nil {
			err = take(body)
		}
		if err != nil && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if tries == 1 || tries < long && time.Since(began) > c.Patience && !errors.Is(err, stall.Err) { // a long transfer must not use up the patience
			until = time.Now().Add(c.Patience)
		}
		if !errors.Is(err, storage.ErrUnavailable) || tries >= len(addresses) && time.Now().After(until) {
			return err
		}
		c.first.CompareAndSwap(int32(at), int32((at+1)%len(addresses)))
		if err := sleep.For(ctx, time.Second/5); err != nil {
			return err
		}
	}
}

func (c *Client) silence() time.Duration { return cmp.Or(c.Silence, time.Minute) }

func (c *Client) try(ctx context.Context, address string, r request) (*receiving, error) {
	token, err := c.Token(ctx)
	if err != nil {
		return nil, err
	}
	out, err := http.NewRequestWithContext(ctx, r.method, strings.TrimSuffix(address, "/")+r.path, nil)
	if err != nil {
		return nil, err
	}
	if r.header != nil {
		out.Header = r.header.Clone()
	}
	out.Header.Set("Authorization", "Bearer "+token)
	if r.body != nil && r.body.Size() > 0 {
		out.ContentLength = r.body.Size()
		out.Body = io.NopCloser(&sending{body: io.NewSectionReader(r.body, 0, r.body.Size()), report: r.sent})
	}
	client := *c.HTTP
	client.Transport = stall.Transport{Base: cmp.Or(client.Transport, http.DefaultTransport), Silence: c.silence()}
	answer, err := client.Do(out)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", storage.ErrUnavailable, err)
	}
	body := &receiving{answer.Body, answer.ContentLength}
	if answer.StatusCode == http.StatusOK {
		return body, nil
	}
	defer body.Close()
	return nil, failureOf(answer, body)
}

func failureOf(answer *http.Response, body io.Reader) error {
	f := &failure{}
	if json.NewDecoder(io.LimitReader(body, 1<<16)).Decode(f) != nil || f.Text == "" { // as from a proxy
		f.Text = "the coordinator responded with " + answer.Status
	}
	for _, known := range statuses {
		if known.status == answer.StatusCode {
			f.kind = known.err
			break
		}
	}
	return f
}

// sending reports the progress of an upload.
type sending struct {
	body   io.Reader
	report func(int64) // may be nil
	bytes  int64
}

func (s *sending) Read(p []byte) (int, error) {
	n, err := s.body.Read(p)
	if s.bytes += int64(n); s.report != nil {
		s.report(s.bytes)
	}
	return n, err
}

// receiving is the body of a response.
type receiving struct {
	io.ReadCloser
	size int64 // -1: not known
}

func (r *receiving) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if err != nil && err != io.EOF {
		err = fmt.Errorf("%w: %v", storage.ErrUnavailable, err) // unwrapped, a cut connection would pass for a short object
	}
	return n, err
}
