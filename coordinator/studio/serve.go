package studio

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"
)

// Address is where a studio's page is.
type Address struct {
	Page string // for its user, who can open it again and again
	Once string // for the command that opens the browser, which others on this machine can read: it is good for one time
}

// Serve shows the page of a studio on this machine until ctx ends. opened gets its address.
func (s *Studio) Serve(ctx context.Context, opened func(Address)) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	g := newGuard()
	h := &http.Server{
		Handler: s.Handler(g), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(s.config.Logger.Handler(), slog.LevelDebug),
	}
	served := make(chan error, 1)
	go func() { served <- h.Serve(l) }()
	base := fmt.Sprintf("http://%s/#", l.Addr())
	opened(Address{Page: base + "token=" + g.token, Once: base + "key=" + g.key()})
	select {
	case err = <-served:
	case <-ctx.Done():
		_ = h.Close() // uploads continue when the studio is opened again
		err = <-served
	}
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
