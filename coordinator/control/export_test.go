package control

import (
	"context"
	"net"
	"time"
)

// SetComeback is how long a worker is waited for whose connection has closed.
func (c *Config) SetComeback(d time.Duration) { c.reconnectTime = d }

// WorkerLost reports what a worker's parent process has seen: the process is gone. It is faster than a lease. A worker
// that has left is no matter; one that never came counts against a run that waits for workers.
func (s *Service) WorkerLost(ctx context.Context, worker, reason string) error {
	_, err := s.WorkerEnded(ctx, worker, reason, false)
	return err
}

// Port is where the server listens.
func (b *Broker) Port() int { return b.server.Addr().(*net.TCPAddr).Port }
