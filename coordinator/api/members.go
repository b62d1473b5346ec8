package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"pupil/coordinator/cluster"
)

// MemberRole is the role of an Invitation for a coordinator. Among the tokens, such an invitation has the role admin.
const MemberRole cluster.Role = "member"

// CoordinatorsHeader lists, in the leader's responses, the addresses of the coordinators that have a public host, with spaces between them.
const CoordinatorsHeader = "Pupil-Coordinators"

// addresses are those of the configuration, and then those that the client has learnt. The list only grows.
func (c *Client) addresses() []string { return *c.known.Load() }

// answeringFirst are the addresses, starting with the one that has answered last. One that is switched off would hold up each transfer.
func (c *Client) answeringFirst() []string {
	first := c.first.Load()
	all := c.addresses()
	return slices.Concat(all[first:], all[:first])
}

// learn takes in the addresses in a coordinator's response. Only a client that trusts the cluster's own CA does.
func (c *Client) learn(answered string, r *http.Response) {
	members := strings.Fields(r.Header.Get(CoordinatorsHeader))
	if c.config.TLS == nil || !strings.HasPrefix(answered, "https://") || len(members) == 0 {
		return
	}
	c.learning.Lock()
	defer c.learning.Unlock()
	all := slices.Clone(c.addresses())
	for _, a := range members {
		if strings.HasPrefix(a, "https://") && !slices.Contains(all, a) {
			all = append(all, a)
		}
	}
	c.known.Store(&all)
	if news := answered + " " + strings.Join(members, " "); news != c.learnt && c.config.Learn != nil {
		c.learnt = news
		c.config.Learn(answered, members)
	}
}

// Tolerance warns of a number of coordinators that is no safer than one fewer, and is "" for any other.
func Tolerance(members []Member) string {
	switch len(members) {
	case 2:
		return "two coordinators tolerate no failure: if either stops, the other has no majority; add a third"
	case 4:
		return "four coordinators tolerate one failure, as three do; add or remove one"
	}
	return ""
}

// Move asks to move the coordinators' storage, and reports how far that is.
type Move struct {
	To        string   `json:"to"`                    // s3://bucket/prefix
	From      string   `json:"from,omitempty"`        // "": it had been moved before
	Files     int      `json:"files,omitempty"`       // copied so far
	Bytes     int64    `json:"bytes,omitempty"`       // likewise
	Total     int64    `json:"total_bytes,omitempty"` // to copy
	Private   int      `json:"private,omitempty"`     // files left out: the coordinator's own, and links that lead out of the folder
	Elsewhere []string `json:"elsewhere,omitempty"`   // runs whose storage or datasets are in another folder, which stays
	Done      bool     `json:"done,omitempty"`
	Error     string   `json:"error,omitempty"` // why it has ended early
}

// MoveStorage moves a single coordinator's folder to S3, and calls progress meanwhile.
func (c *Client) MoveStorage(ctx context.Context, to string, progress func(*Move)) (*Move, error) {
	r, err := c.ask(ctx, http.MethodPost, "/v1/storage/move", Move{To: to}, true)
	if err != nil {
		return nil, err
	}
	last := &Move{}
	_, err = read(r, func(m *Move) error {
		last = m
		progress(m)
		return nil
	})
	switch {
	case last.Done:
		return last, nil
	case last.Error != "":
		return nil, errors.New(last.Error)
	}
	return nil, errors.Join(fmt.Errorf("the move to %s was interrupted; the same command continues it", to), err)
}
