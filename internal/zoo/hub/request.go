package hub

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/version"
	"pupil/internal/ops/certificate"
)

const maxRedirects = 10

// send makes a request to a path of the endpoint. The hub refuses an expired token even for a public model, so it is then asked without one.
func (c *Client) send(ctx context.Context, method, path string, from int64) (*http.Response, error) {
	first, err := c.request(ctx, method, path, from)
	if err != nil || !refusesToken(first) {
		return first, err
	}
	_ = first.Body.Close() // the headers say it all
	anonymous := *c
	anonymous.Token = ""
	second, err := anonymous.request(ctx, method, path, from)
	if err == nil && (second.StatusCode == http.StatusUnauthorized || second.StatusCode == http.StatusForbidden ||
		second.Header.Get("X-Error-Code") == "RepoNotFound") {
		return first, second.Body.Close()
	}
	return second, err
}

func refusesToken(r *http.Response) bool {
	return r.StatusCode == http.StatusUnauthorized && strings.HasPrefix(r.Request.Header.Get("Authorization"), "Bearer ")
}

// request makes one request. It follows redirects, but those of a HEAD only up to the one that describes the file.
func (c *Client) request(ctx context.Context, method, path string, from int64) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, c.Endpoint.String()+path, nil)
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	request.Header.Set("User-Agent", "pupil/"+version.String())
	request.Header.Set("Accept-Encoding", "identity") // sizes and ranges are those of the file
	if from > 0 {
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", from))
	}
	c.authorize(request)
	client := http.Client{Transport: certificate.Downloads(), CheckRedirect: func(next *http.Request, via []*http.Request) error {
		h := next.Response.Header
		switch {
		case method == http.MethodHead && (h.Get("X-Linked-Etag") != "" || !c.own(next.URL) && h.Get("X-Repo-Commit") != "" && h.Get("ETag") != ""):
			return http.ErrUseLastResponse
		case len(via) >= maxRedirects:
			return errors.New("too many redirects")
		}
		c.authorize(next)
		return nil
	}}
	response, err := client.Do(request)
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	return response, nil
}

// authorize gives the token to the endpoint alone. net/http would pass it on to subdomains and other ports.
func (c *Client) authorize(r *http.Request) {
	r.Header.Del("Authorization")
	if c.Token != "" && c.own(r.URL) {
		r.Header.Set("Authorization", "Bearer "+c.Token)
	}
}

func (c *Client) own(u *url.URL) bool {
	return u.Scheme == c.Endpoint.Scheme && strings.EqualFold(u.Host, c.Endpoint.Host)
}

// unreachable explains a failure of the network. It leaves out the URL, whose query may be a signature.
func (c *Client) unreachable(ctx context.Context, err error) error {
	host := c.Endpoint.Host
	if e, ok := errors.AsType[*url.Error](err); ok {
		if u, bad := url.Parse(e.URL); bad == nil && u.Host != "" {
			host = u.Host
		}
		err = e.Err
	}
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	untrusted := certificate.Advice(err)
	e := failure(ErrUnreachable, "%s cannot be reached (%.200s); %s", plain.Text(host), plain.Text(err.Error()),
		cmp.Or(untrusted, "check the network and HTTPS_PROXY, or set HF_ENDPOINT to a mirror"))
	_, noAddress := errors.AsType[*net.DNSError](err)
	operation, _ := errors.AsType[*net.OpError](err)
	e.retry = !noAddress && untrusted == ""
	e.silent = ctx.Err() != nil || operation != nil && operation.Op != "read"
	return e
}

// escape escapes a file name for a URL's path.
func escape(name string) string { return (&url.URL{Path: name}).EscapedPath() }
