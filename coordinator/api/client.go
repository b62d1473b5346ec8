package api

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	neturl "net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/base/stall"
	"pupil/internal/job"
	"pupil/internal/ops/certificate"
	"pupil/storage/served"
)

// Config says where the coordinators are.
type Config struct {
	Addresses []string            // http://host:port or https://host:port, of one or more coordinators of a cluster
	Token     string              // of the cluster
	TLS       *certificate.Source // for https; nil: the system's authorities
	Patience  time.Duration       // so long a request is tried while no coordinator or no leader answers; default 15s

	Dial func(ctx context.Context, network, address string) (net.Conn, error) // nil: over TCP

	Learn func(answered string, members []string) // hears which address has answered and where the coordinators are, when that changes; may be nil
}

// Client asks coordinators. It may be used from several goroutines.
type Client struct {
	config Config
	http   *http.Client
	first  atomic.Int32 // index of the address that has answered last

	known    atomic.Pointer[[]string] // see addresses
	learning sync.Mutex
	learnt   string // what Config.Learn was told last
}

// NewClient returns a client.
func NewClient(c Config) (*Client, error) {
	if len(c.Addresses) == 0 {
		return nil, errors.New("no coordinator address was given")
	}
	for _, a := range c.Addresses {
		u, err := neturl.Parse(a)
		if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.Path != "" && u.Path != "/" {
			return nil, fmt.Errorf("%q is not a valid coordinator address; use http://host:port", a)
		}
	}
	if c.Token == "" {
		return nil, errors.New("there is no token")
	}
	c.Patience = cmp.Or(c.Patience, 15*time.Second)
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if c.TLS != nil {
		transport.DialTLSContext = c.TLS.DialTLS
	}
	if c.Dial != nil {
		transport.DialContext = c.Dial
	}
	transport.Proxy = nil
	client := &Client{config: c, http: &http.Client{Transport: transport}}
	client.known.Store(&c.Addresses)
	return client, nil
}

// Close ends idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Files returns a client for the files that the coordinators serve.
func (c *Client) Files() *served.Client {
	token := func(context.Context) (string, error) { return c.config.Token, nil }
	return &served.Client{Addresses: c.config.Addresses, Current: c.answeringFirst, HTTP: c.http, Token: token, Patience: c.config.Patience}
}

// Storage describes the cluster's storage to a program that is to plan or submit a job. It refuses a cluster of another release.
func (c *Client) Storage(ctx context.Context) (*served.Storage, error) {
	info, err := c.Files().Storage(ctx)
	if err != nil {
		return nil, err
	}
	return info, job.CheckEdition("the cluster", info.Edition, "this program")
}

// Status returns where the cluster stands.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	return call[Status](ctx, c, http.MethodGet, "/v1/status", nil)
}

// StatusWithSizes is Status with what each run occupies, for which the coordinator lists the storage.
func (c *Client) StatusWithSizes(ctx context.Context) (*Status, error) {
	return call[Status](ctx, c, http.MethodGet, "/v1/status?sizes=true", nil)
}

// Runs returns the submitted jobs.
func (c *Client) Runs(ctx context.Context) ([]Run, error) {
	r, err := call[[]Run](ctx, c, http.MethodGet, "/v1/runs", nil)
	if err != nil {
		return nil, err
	}
	return *r, nil
}

// Run returns one of them.
func (c *Client) Run(ctx context.Context, run string) (*Detail, error) {
	return call[Detail](ctx, c, http.MethodGet, "/v1/runs/"+neturl.PathEscape(run), nil)
}

// Submit asks for a run.
func (c *Client) Submit(ctx context.Context, s Submission) (*Run, error) {
	return call[Run](ctx, c, http.MethodPost, "/v1/runs", s)
}

// Cancel asks a run to stop after a step and to save a checkpoint.
func (c *Client) Cancel(ctx context.Context, run, reason string) (*Run, error) {
	return call[Run](ctx, c, http.MethodPost, "/v1/runs/"+neturl.PathEscape(run)+"/cancel", Reason{reason})
}

// Members returns the coordinators.
func (c *Client) Members(ctx context.Context) ([]Member, error) {
	return c.members(ctx, http.MethodGet, "/v1/members", nil)
}

// AddMember takes a coordinator in.
func (c *Client) AddMember(ctx context.Context, m Member) ([]Member, error) {
	return c.members(ctx, http.MethodPost, "/v1/members", m)
}

// RemoveMember takes a coordinator out.
func (c *Client) RemoveMember(ctx context.Context, id string) ([]Member, error) {
	left, err := c.members(ctx, http.MethodDelete, "/v1/members/"+neturl.PathEscape(id), nil)
	if again(err, Refused) {
		if all, e := c.Members(ctx); e == nil && !slices.ContainsFunc(all, func(m Member) bool { return m.ID == id }) {
			return all, nil
		}
	}
	return left, err
}

func (c *Client) members(ctx context.Context, method, path string, body any) ([]Member, error) {
	m, err := call[[]Member](ctx, c, method, path, body)
	if err != nil {
		return nil, err
	}
	return *m, nil
}

// Tokens returns the tokens with roles.
func (c *Client) Tokens(ctx context.Context) ([]Token, error) {
	return c.tokens(ctx, http.MethodGet, "/v1/tokens")
}

// AddToken makes one. Only its answer has the secret.
func (c *Client) AddToken(ctx context.Context, t Token) (*Token, error) {
	return call[Token](ctx, c, http.MethodPost, "/v1/tokens", t)
}

// RemoveToken makes one void.
func (c *Client) RemoveToken(ctx context.Context, name string) ([]Token, error) {
	left, err := c.tokens(ctx, http.MethodDelete, "/v1/tokens/"+neturl.PathEscape(name))
	if again(err, NotFound) {
		return c.Tokens(ctx)
	}
	return left, err
}

// again says whether a request was refused that may have been carried out before: its first answer was lost, as with the leadership.
func again(err error, code Code) bool {
	var said *Error
	return errors.As(err, &said) && said.again && said.Code == code
}

func (c *Client) tokens(ctx context.Context, method, path string) ([]Token, error) {
	t, err := call[[]Token](ctx, c, method, path, nil)
	if err != nil {
		return nil, err
	}
	return *t, nil
}

// Broker returns where a session of a worker connects to, and as whom.
func (c *Client) Broker(ctx context.Context, worker, session string) (*Broker, error) {
	q := neturl.Values{"worker": {worker}, "session": {session}}
	return call[Broker](ctx, c, http.MethodGet, "/v1/broker?"+q.Encode(), nil)
}

// Watch calls show with the cluster's status, now and after each change, until show returns an error, which it returns,
// or ctx ends. It continues when the leader changes.
func (c *Client) Watch(ctx context.Context, show func(*Status) error) error {
	return lines(ctx, c, func() string { return "/v1/watch" }, show)
}

// Events calls show with each event of a sequence above after, and with follow also with those to come.
func (c *Client) Events(ctx context.Context, after uint64, follow bool, show func(*Event) error) error {
	// Events of one command have its sequence, and the connection can end between them.
	var newest uint64
	shown, skip := 0, 0 // of newest
	path := func() string {
		if shown > 0 {
			after, skip = newest-1, shown
		}
		return "/v1/events?after=" + strconv.FormatUint(after, 10) + "&follow=" + strconv.FormatBool(follow)
	}
	each := func(e *Event) error {
		if e.Sequence == newest && skip > 0 {
			skip--
			return nil
		}
		if e.Sequence != newest {
			newest, shown, skip = e.Sequence, 0, 0
		}
		shown++
		return show(e)
	}
	if follow {
		return lines(ctx, c, path, each)
	}
	r, err := c.ask(ctx, http.MethodGet, path(), nil, false)
	if err != nil {
		return err
	}
	_, err = read(r, each)
	return err
}

// call makes a request and reads the answer.
func call[T any](ctx context.Context, c *Client, method, path string, body any) (*T, error) {
	r, err := c.ask(ctx, method, path, body, false)
	if err != nil {
		return nil, err
	}
	defer r.Body.Close()
	var out T
	if err := json.NewDecoder(r.Body).Decode(&out); err != nil {
		return nil, fmt.Errorf("read the coordinator's response: %w", err)
	}
	return &out, nil
}

// lines reads a stream of JSON values, and asks for it again when it breaks.
func lines[T any](ctx context.Context, c *Client, path func() string, show func(*T) error) error {
	for {
		r, err := c.ask(ctx, http.MethodGet, path(), nil, true)
		if err != nil {
			return err
		}
		if shown, err := read(r, show); shown {
			return err
		}
		if err := sleep.For(ctx, time.Second/5); err != nil {
			return err
		}
	}
}

// read shows the values of an answer. stopped says that show returned an error.
func read[T any](r *http.Response, show func(*T) error) (stopped bool, err error) {
	defer r.Body.Close()
	d := json.NewDecoder(bufio.NewReader(r.Body))
	for {
		v := new(T)
		if err := d.Decode(v); errors.Is(err, io.EOF) {
			return false, nil
		} else if err != nil {
			return false, fmt.Errorf("read the coordinator's response: %w", err)
		}
		if err := show(v); err != nil {
			return true, err
		}
	}
}

// ask tries the coordinators one after another until one answers. Unless the answer is a stream, all of it must arrive.
func (c *Client) ask(ctx context.Context, method, path string, body any, stream bool) (*http.Response, error) {
	var data []byte
	if body != nil {
		var err error
		if data, err = json.Marshal(body); err != nil {
			return nil, fmt.Errorf("encode the request: %w", err)
		}
	}
	id := rand.Text()
	until := time.Now().Add(c.config.Patience)
	sent := false // once, at least, without a final answer
	for {
		var last error
		addresses, foreign := c.addresses(), 0
		for i, first := 0, int(c.first.Load()); i < len(addresses); i++ {
			index := (first + i) % len(addresses)
			r, err := c.try(ctx, method, addresses[index], path, id, data)
			if err == nil && !stream {
				err = buffer(r)
			}
			if certificate.OtherAuthority(err) {
				err = c.foreign(addresses[index])
				foreign++
			}
			if err == nil {
				c.learn(addresses[index], r)
				c.first.Store(int32(index))
				return r, nil
			}
			var said *Error
			if errors.As(err, &said) && said.Code != NoLeader {
				said.again = sent
				return nil, err
			}
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			sent = sent || !errors.Is(err, errSilent) && !errors.Is(err, certificate.ErrOtherAuthority)
			if last == nil || said != nil { // one that answers says more than those that do not
				last = err
			}
		}
		if foreign == len(addresses) {
			return nil, last
		}
		if time.Now().After(until) {
			if c.config.Learn != nil && errors.Is(last, errSilent) {
				last = fmt.Errorf("%w; if the cluster has another coordinator by now, name it once with --coordinator https://HOST:7070", last)
			}
			return nil, fmt.Errorf("no coordinator at %v responds: %w", addresses, last)
		}
		if err := sleep.For(ctx, time.Second/5); err != nil {
			return nil, err
		}
	}
}

// foreign explains a coordinator's certificate from a CA that the client does not know.
func (c *Client) foreign(address string) error {
	if c.config.TLS == nil {
		return fmt.Errorf("the coordinator at %s: %w; log in with an invitation from coordinator invite --user, or give --tls-ca", address, certificate.ErrOtherAuthority)
	}
	return fmt.Errorf("the coordinator at %s: %w, so %s; log in with a new invitation from coordinator invite --user, or give its --tls-ca",
		address, certificate.ErrOtherAuthority, certificate.Reinstalled)
}

func (c *Client) try(ctx context.Context, method, address, path, id string, data []byte) (*http.Response, error) {
	address = strings.TrimSuffix(address, "/")
	if err := c.ping(ctx, address); err != nil {
		return nil, err
	}
	ctx, end := c.whileAlive(ctx, address)
	r, err := http.NewRequestWithContext(ctx, method, address+path, bytes.NewReader(data))
	if err != nil {
		end()
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+c.config.Token)
	r.Header.Set(RequestID, id)
	r.Header.Set(EditionHeader, job.Edition())
	if data != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	answer, err := c.http.Do(r)
	if err != nil {
		end()
		return nil, err
	}
	if answer.Body = (ending{answer.Body, end}); answer.StatusCode == http.StatusOK {
		return answer, nil
	}
	defer answer.Body.Close()
	e := &Error{Status: answer.StatusCode}
	text, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	if err != nil {
		return nil, fmt.Errorf("read the coordinator's response, %s: %w", answer.Status, err)
	}
	if json.Unmarshal(text, e) != nil || e.Text == "" {
		e.Text = fmt.Sprintf("the coordinator at %s responded with %s: %.200s", address, answer.Status, text)
		e.Code = Internal
		if stall.Busy(answer.StatusCode) { // a proxy says so
			e.Code = NoLeader
		}
	}
	return nil, e
}

// RequestID is the header with which a request that is sent again is known to be the same.
const RequestID = "Pupil-Request"

// EditionHeader has the job.Edition of the program that asks.
const EditionHeader = "Pupil-Edition"
