package api

import (
	"context"
	"net/http"
	"time"

	"pupil/coordinator/cluster"
)

// Invitation lets its holders obtain tokens of a role until it expires. It is listed and revoked like a token.
type Invitation struct {
	Name      string       `json:"name,omitempty"` // chosen by the coordinator
	Role      cluster.Role `json:"role"`           // worker, submitter, viewer or MemberRole
	Expires   time.Time    `json:"expires"`
	Addresses []string     `json:"addresses"`            // https://host:port; a coordinator with a public host replaces them
	Text      string       `json:"invitation,omitempty"` // the invitation itself, only in the response
}

// Invite makes an invitation.
func (c *Client) Invite(ctx context.Context, i Invitation) (*Invitation, error) {
	return call[Invitation](ctx, c, http.MethodPost, "/v1/invitations", i)
}
