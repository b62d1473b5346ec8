package remote

import (
	"context"
	"fmt"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/run/upload"
	"pupil/internal/base/sleep"
	"pupil/storage/served"
)

// lease ties short runs and uploads to this process; see api.Lease. The cluster hears of it only once there is something to hold.
type lease struct {
	api.Lease
	name string
	runs []string
	sent map[upload.Model]string
	stop func() // ends the renewals; nil: the cluster has not granted the lease
}

// withLease returns a client with a new lease, which the caller must Release.
func (c Client) withLease() Client {
	c.lease = &lease{Uploads: map[string]bool{}, name: RunName("client"), sent: map[upload.Model]string{}}
	return c
}

// announce tells the cluster what the lease holds, and keeps it alive from then on.
func (c Client) announce(ctx context.Context) error {
	l := c.lease
	err := c.API.SetLease(ctx, l.name, l.Lease)
	if err == nil && l.stop == nil {
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		var renewals sync.WaitGroup
		renewals.Go(func() {
			for ok := true; ok; ok = sleep.For(ctx, time.Second) == nil {
				_ = c.API.KeepLease(ctx, l.name) // the client's other requests report an outage
			}
		})
		l.stop = func() { cancel(); renewals.Wait() }
	}
	return err
}

// uploader returns an uploader whose folders the lease holds. Temporary ones are deleted with the lease.
func (c Client) uploader(info *served.Storage, temporary bool) *upload.Uploader {
	return &upload.Uploader{
		Client: c.API.Files(), Storage: *info, Notice: c.Notice, Meter: c.Meter, Sent: c.lease.sent, Samples: temporary,
		Hold: func(ctx context.Context, folder string) error {
			c.lease.Uploads[folder] = temporary
			return c.announce(ctx)
		},
	}
}

// Release deletes the client's short runs and temporary uploads, also after an interruption. It may be called more than once.
func (c Client) Release(ctx context.Context) {
	l := c.lease
	if l == nil {
		return
	}
	if l.stop != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopPatience)
		defer cancel()
		l.stop()
		_ = c.API.EndLease(ctx, l.name) // if this fails, the lease expires
	}
	for _, name := range l.runs { // They must be gone before the next run is planned.
		c.Discard(ctx, name, "its job is planned")
	}
	*l = *c.withLease().lease
}

// Discard stops and deletes a run that has served its purpose, also after an interruption, and warns if it cannot.
func (c Client) Discard(ctx context.Context, name, reason string) {
	if err := c.discard(context.WithoutCancel(ctx), name, reason); err != nil {
		c.Notice(fmt.Sprintf("warning: run %s may be left on the cluster: %v; remove it with coordinator cancel and coordinator delete", name, err))
	}
}

// discard stops a run for a reason and deletes it, if it exists.
func (c Client) discard(ctx context.Context, name, reason string) error {
	ctx, cancel := context.WithTimeout(ctx, 2*stopPatience)
	defer cancel()
	if known, err := c.Find(ctx, name); known == nil {
		return err
	}
	c.stop(ctx, name, reason)
	_, err := c.API.Delete(ctx, name, false)
	return err
}

// stop asks a run to stop, and waits a while for that. Deleting it says if that has failed.
func (c Client) stop(ctx context.Context, name, reason string) {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	if _, err := c.API.Cancel(ctx, name, reason); err == nil { // else it has ended, or never began
		_, _ = c.API.Follow(ctx, name, func(*api.Run) {})
	}
}
