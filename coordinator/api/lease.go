package api

import (
	"context"
	"net/http"
	neturl "net/url"
)

// Lease is what a client holds on a cluster while it plans or submits a job. The client chooses the lease's name. When the lease ends, the cluster deletes
// its temporary uploads and the runs that were submitted with its name.
type Lease struct {
	// Uploads has the folders of the storage that the client is sending or using, which no deletion touches. The value is true for a temporary one.
	Uploads map[string]bool `json:"uploads"`
}

func leasePath(name string) string { return "/v1/leases/" + neturl.PathEscape(name) }

// SetLease begins a lease, or replaces what it holds.
func (c *Client) SetLease(ctx context.Context, name string, l Lease) error {
	_, err := call[struct{}](ctx, c, http.MethodPost, leasePath(name), l)
	return err
}

// KeepLease keeps a lease alive until ctx ends or no coordinator answers.
func (c *Client) KeepLease(ctx context.Context, name string) error {
	return lines(ctx, c, func() string { return leasePath(name) }, func(*struct{}) error { return nil })
}

// EndLease ends a lease, and waits until its runs and temporary uploads are deleted.
func (c *Client) EndLease(ctx context.Context, name string) error {
	_, err := call[struct{}](ctx, c, http.MethodDelete, leasePath(name), nil)
	return err
}

// Short reports whether the run only helps a client to plan a job, and ends with that client's lease.
func (r Run) Short() bool { return r.Lease != "" }
