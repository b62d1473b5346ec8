package labelstudio

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
)

// Client gets images from one Label Studio and from some other addresses, and from nowhere else. It is safe for concurrent use.
//
// It follows redirects itself, since an http.Client would pass the token on to other ports of a host, and put signed URLs into its errors.
type Client struct {
	base   *url.URL
	others []*url.URL
	token  string
	access atomic.Pointer[string] // what a personal access token was last exchanged for, which lasts a few minutes
}

// NewClient takes the address of Label Studio, a personal access token, a legacy token or "", and the other addresses below which images may be fetched.
func NewClient(address, token string, others []string) (*Client, error) {
	base, ok := parseAddress(address)
	if !ok {
		return nil, errors.New("the address of Label Studio must be a URL without a user or a query, such as http://localhost:8080")
	}
	c := &Client{base: base, token: strings.TrimSpace(token)}
	for _, address := range others {
		u, ok := parseAddress(address)
		if !ok {
			return nil, errors.New("each address of Label Studio's images must be an HTTP URL without a user or a query, such as https://photos.s3.amazonaws.com")
		}
		c.others = append(c.others, u)
	}
	return c, nil
}

// Open returns the image that a task has at some address.
func (c *Client) Open(ctx context.Context, task int64, address string) (io.ReadCloser, error) {
	if address = strings.TrimSpace(address); strings.HasPrefix(address, "data:") {
		data, err := inline(address)
		return io.NopCloser(bytes.NewReader(data)), err
	}
	urls, err := c.locate(task, address)
	for _, u := range urls {
		if !c.named(u) {
			return nil, c.unnamed(u, false)
		}
		response, failed := c.follow(ctx, u)
		if failed != nil {
			return nil, failed
		} else if response.StatusCode == http.StatusOK {
			return response.Body, nil
		}
		response.Body.Close()
		if err = cmp.Or(err, c.refusal(response)); response.StatusCode == http.StatusUnauthorized {
			break
		}
	}
	return nil, err
}

// follow gets a URL, through redirects to the addresses that are named.
func (c *Client) follow(ctx context.Context, u *url.URL) (*http.Response, error) {
	const most = 6
	for range most {
		response, err := c.get(ctx, u)
		if err == nil && c.own(u) && c.personal() && needsLogin(response) {
			response.Body.Close()
			if err = c.refresh(ctx); err == nil {
				response, err = c.get(ctx, u)
			}
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", origin(u), err)
		}
		if response.StatusCode/100 != 3 || c.own(u) && needsLogin(response) {
			return response, nil
		}
		response.Body.Close()
		next, err := response.Location()
		if err != nil {
			return nil, fmt.Errorf("%s redirects to something that is not a URL", origin(u))
		}
		if u = next; !c.named(u) {
			return nil, c.unnamed(u, true)
		}
	}
	return nil, errors.New("too many redirects")
}

// needsLogin reports whether Label Studio has answered as it does without a valid token.
func needsLogin(r *http.Response) bool {
	return r.StatusCode == http.StatusUnauthorized || r.StatusCode == http.StatusForbidden || strings.Contains(r.Header.Get("Location"), "/user/login")
}

// personal reports whether the token is a JSON web token, and not one of the legacy kind.
func (c *Client) personal() bool { return strings.Count(c.token, ".") == 2 }

func (c *Client) get(ctx context.Context, u *url.URL) (*http.Response, error) {
	r := (&http.Request{Method: http.MethodGet, URL: u, Header: http.Header{}}).WithContext(ctx)
	switch access := c.access.Load(); {
	case !c.own(u):
		if password, ok := u.User.Password(); ok {
			r.SetBasicAuth(u.User.Username(), password)
		}
	case access != nil:
		r.Header.Set("Authorization", "Bearer "+*access)
	case c.token != "" && !c.personal():
		r.Header.Set("Authorization", "Token "+c.token)
	}
	return http.DefaultTransport.RoundTrip(r)
}

// refresh exchanges a personal access token for a short-lived one.
func (c *Client) refresh(ctx context.Context) error {
	body, err := json.Marshal(map[string]string{"refresh": c.token})
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.base.JoinPath("api/token/refresh/").String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct{ Access string }
	if response.StatusCode != http.StatusOK {
		return c.refusal(response)
	} else if err := json.NewDecoder(io.LimitReader(response.Body, 1<<16)).Decode(&answer); err != nil {
		return fmt.Errorf("read the access token: %w", err)
	}
	c.access.Store(&answer.Access)
	return nil
}

func (c *Client) refusal(r *http.Response) error {
	u := r.Request.URL
	if c.own(u) && needsLogin(r) {
		return fmt.Errorf("the server answered %d; set PUPIL_LABEL_STUDIO_TOKEN to a token from Account & Settings in Label Studio", r.StatusCode)
	}
	return fmt.Errorf("%s answered %d for %.200s", origin(u), r.StatusCode, u.Path)
}
