package labelstudio

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
)

// Client gets images from one Label Studio, and from no other address. It is safe for concurrent use.
type Client struct {
	base   *url.URL
	token  string
	access atomic.Pointer[string] // what a personal access token was last exchanged for, which lasts a few minutes
	http   http.Client
}

// NewClient takes the address of Label Studio, and a personal access token, a legacy token or "".
func NewClient(address, token string) (*Client, error) {
	base, err := url.Parse(address)
	if err != nil || base.Scheme != "http" && base.Scheme != "https" || base.Hostname() == "" || base.User != nil || base.RawQuery != "" {
		return nil, errors.New("the address of Label Studio must be a URL without a user or a query, such as http://localhost:8080")
	}
	base.Path = strings.TrimSuffix(base.Path, "/") + "/"
	c := &Client{base: base, token: strings.TrimSpace(token)}
	c.http.CheckRedirect = func(r *http.Request, before []*http.Request) error {
		if len(before) > 5 {
			return errors.New("too many redirects")
		}
		return c.check(r.URL)
	}
	return c, nil
}

// check refuses any other server.
func (c *Client) check(u *url.URL) error {
	if origin(u) != origin(c.base) {
		return fmt.Errorf("it is at %.100q, but images are fetched only from %s", origin(u), origin(c.base))
	}
	return nil
}

func origin(u *url.URL) string {
	usual := map[string]string{"http": ":80", "https": ":443"}
	return u.Scheme + "://" + strings.TrimSuffix(strings.ToLower(u.Host), usual[u.Scheme])
}

// Open returns the image of a task.
func (c *Client) Open(ctx context.Context, p *Project, t Task) (io.ReadCloser, error) {
	u, err := c.locate(p, t)
	if err != nil {
		return nil, err
	}
	response, err := c.get(ctx, u)
	if err == nil && response.StatusCode == http.StatusUnauthorized && c.personal() {
		response.Body.Close()
		if err = c.refresh(ctx); err == nil {
			response, err = c.get(ctx, u)
		}
	}
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		response.Body.Close()
		return nil, refusal(response)
	}
	return response.Body, nil
}

// locate returns the URL of a task's image. Label Studio itself serves those of its cloud storages.
func (c *Client) locate(p *Project, t Task) (*url.URL, error) {
	var data map[string]json.RawMessage
	var address string
	if json.Unmarshal(t.Data, &data) != nil || json.Unmarshal(data[p.field], &address) != nil || address == "" {
		return nil, fmt.Errorf("the task has no URL in its field %.100q", p.field)
	}
	if scheme, _, _ := strings.Cut(address, "://"); slices.Contains([]string{"s3", "gs", "azure-blob"}, scheme) {
		address = fmt.Sprintf("tasks/%d/resolve/?fileuri=%s", t.ID, url.QueryEscape(base64.URLEncoding.EncodeToString([]byte(address))))
	}
	u, err := c.base.Parse(address)
	if err != nil {
		return nil, fmt.Errorf("%.100q is not a URL", address)
	}
	u.User, u.RawQuery = nil, strings.ReplaceAll(u.RawQuery, " ", "%20") // as a browser does
	return u, c.check(u)
}

// personal reports whether the token is a JSON web token, and not one of the legacy kind.
func (c *Client) personal() bool { return strings.Count(c.token, ".") == 2 }

func (c *Client) get(ctx context.Context, u *url.URL) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}
	if access := c.access.Load(); access != nil {
		r.Header.Set("Authorization", "Bearer "+*access)
	} else if c.token != "" && !c.personal() {
		r.Header.Set("Authorization", "Token "+c.token)
	}
	return c.http.Do(r)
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
	response, err := c.http.Do(r)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct{ Access string }
	if response.StatusCode != http.StatusOK {
		return refusal(response)
	} else if err := json.NewDecoder(io.LimitReader(response.Body, 1<<16)).Decode(&answer); err != nil {
		return fmt.Errorf("read the access token: %w", err)
	}
	c.access.Store(&answer.Access)
	return nil
}

func refusal(r *http.Response) error {
	if r.StatusCode == http.StatusUnauthorized || r.StatusCode == http.StatusForbidden {
		return fmt.Errorf("the server answered %d; set PUPIL_LABEL_STUDIO_TOKEN to a token from Account & Settings in Label Studio", r.StatusCode)
	}
	return fmt.Errorf("the server answered %d for %.200s", r.StatusCode, r.Request.URL.Path)
}
