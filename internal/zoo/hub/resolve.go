package hub

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"

	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/origin"
)

const maxListing = 32 << 20

// listing is what the hub says of a commit. It never changes, so it is asked for once.
type listing struct {
	Commit  string   `json:"commit"`
	Files   []string `json:"files"`
	Licence string   `json:"licence,omitempty"`
}

func branch(ref hubref.Ref) string { return cmp.Or(ref.Revision, "main") }

// Open resolves a name to a commit, and returns the folder ref.Path of that. It downloads no file.
//
// If the cached commit has a wanted file, Open checks a branch at most once per Client.Fresh, and waits no longer than Client.Brief. It never asks twice
// about a commit. A cache that cannot be written stays at such a commit when the branch moves on.
func (c *Client) Open(ctx context.Context, ref hubref.Ref, wanted func(key string) bool) (*Snapshot, error) {
	s := &Snapshot{client: c, ref: ref, cache: newCache(c, ref.Repo), commit: ref.Revision, wanted: wanted}
	if !ref.Pinned() {
		s.commit = s.cache.readRef(branch(ref))
	}
	if s.commit != "" {
		s.listing = s.cache.readListing(s.commit)
		s.usable = s.hasWanted()
	}
	if s.listing != nil && (ref.Pinned() || s.usable && s.cache.sinceAsked(branch(ref)) < c.Fresh) {
		return s, nil
	}
	l, err := c.resolve(ctx, ref, s.usable)
	switch {
	case err == nil && s.usable && l.Commit != s.commit && !s.cache.writable():
		s.outdated, s.hubErr = true, unwritable(fs.ErrPermission)
	case err == nil:
		s.commit, s.listing = l.Commit, l
		s.cache.writeListing(l)
		s.keepRef()
	case !s.usable || ctx.Err() != nil || errors.Is(err, ErrNoRevision) && !ref.Pinned():
		return nil, fmt.Errorf("%s: %w", ref, err)
	default:
		s.hubErr = err
	}
	if !c.Offline && !ref.Pinned() {
		s.cache.markAsked(branch(ref))
	}
	return s, nil
}

// resolve asks the hub about a revision; briefly, if the cache can answer instead.
func (c *Client) resolve(ctx context.Context, ref hubref.Ref, briefly bool) (l *listing, err error) {
	need := c.Need
	switch {
	case c.Offline:
		return nil, offline()
	case briefly:
		need = cached
	}
	err = c.retry(ctx, need, func() (bool, error) {
		l, err = c.list(ctx, ref, c.timeout(need))
		return false, err
	})
	return l, err
}

func (c *Client) list(ctx context.Context, ref hubref.Ref, timeout time.Duration) (*listing, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := time.AfterFunc(timeout, func() { cancel(fmt.Errorf("no response for %v", timeout)) })
	defer silent.Stop()
	response, err := c.send(ctx, http.MethodGet, "/api/models/"+ref.Repo+"/revision/"+url.PathEscape(branch(ref)), 0)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, c.refusal(response, ref, "")
	}
	data, err := io.ReadAll(io.TeeReader(io.LimitReader(response.Body, maxListing), prolonging{silent, timeout}))
	if err != nil {
		return nil, c.unreachable(ctx, err)
	}
	l := parseListing(data)
	if l == nil || ref.Pinned() && l.Commit != ref.Revision {
		return nil, c.notAHub("the model's commit and files")
	}
	return l, nil
}

func (c *Client) notAHub(missing string) error {
	e := failure(ErrUnreachable, "the response from %s lacks %s; check HF_ENDPOINT, and that no proxy or login page is answering instead", c.Endpoint.Host, missing)
	e.retry = false
	return e
}

// parseListing reads the hub's description of a model, or returns nil if it is invalid.
func parseListing(data []byte) *listing {
	var info struct {
		SHA      string `json:"sha"`
		Siblings []struct {
			Name string `json:"rfilename"`
		} `json:"siblings"`
		Card any `json:"cardData"` // whatever the model's authors wrote
	}
	if json.Unmarshal(data, &info) != nil || !hubref.IsCommit(info.SHA) || info.Siblings == nil {
		return nil
	}
	card, _ := info.Card.(map[string]any)
	l := &listing{Commit: info.SHA, Licence: origin.Licence(words(card["license"]), words(card["license_name"]))}
	for _, f := range info.Siblings {
		if hubref.Safe(f.Name) {
			l.Files = append(l.Files, f.Name)
		}
	}
	return l
}

// words is a string or a list of strings as text.
func words(value any) string {
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	var all []string
	for _, item := range list {
		if text, ok := item.(string); ok {
			all = append(all, text)
		}
	}
	return strings.Join(all, ", ")
}
