package hostport

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"
)

// Dialer connects to whichever of a host's addresses answers first. Unlike with net.Dialer, a dead address does not use up the others' time.
type Dialer struct {
	net.Dialer
}

// headStart is the delay before the next address is tried too.
const headStart = 100 * time.Millisecond

// Dial is DialContext without a context, as nats.go wants it.
func (d *Dialer) Dial(network, address string) (net.Conn, error) {
	return d.DialContext(context.Background(), network, address)
}

// DialContext connects within the dialer's Timeout.
func (d *Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil || net.ParseIP(host) != nil {
		return d.Dialer.DialContext(ctx, network, address)
	}
	if d.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, d.Timeout)
		defer cancel()
	}
	all, err := cmp.Or(d.Resolver, net.DefaultResolver).LookupHost(ctx, host)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return d.first(ctx, network, all, port)
}

// first tries the addresses, each a little after the one before.
func (d *Dialer) first(ctx context.Context, network string, all []string, port string) (net.Conn, error) {
	type answer struct {
		conn net.Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx) // the others end with the first
	defer cancel()
	heard := make(chan answer)
	next := time.NewTimer(0)
	defer next.Stop()
	var failed error
	for begun, ended := 0, 0; ended < len(all); {
		select {
		case <-next.C:
			if begun == len(all) {
				continue
			}
			to := net.JoinHostPort(all[begun], port)
			begun++
			next.Reset(headStart)
			go func() {
				c, err := d.Dialer.DialContext(ctx, network, to)
				select {
				case heard <- answer{c, err}:
				case <-ctx.Done():
					if c != nil {
						_ = c.Close() // another one was first
					}
				}
			}()
		case a := <-heard:
			if a.err == nil {
				return a.conn, nil
			}
			failed = errors.Join(failed, a.err)
			ended++
			next.Reset(0)
		case <-ctx.Done():
			return nil, errors.Join(failed, &net.OpError{Op: "dial", Net: network, Err: context.Cause(ctx)})
		}
	}
	return nil, failed
}
