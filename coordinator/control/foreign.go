package control

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"

	"pupil/internal/job/wire"
)

// closings is the subject on which the system account reports connections that close in an account.
func closings(account string) string { return "$SYS.ACCOUNT." + account + ".DISCONNECT" }

// accountOf is that of a connection's user.
func accountOf(l Link, nc *nats.Conn) string {
	if r, foreign := l.(*Remote); foreign {
		return r.account(nc)
	}
	return account
}

// account asks the server, which tells every user about itself. In a broker of ours, and where that is not permitted, it has our name.
func (r *Remote) account(nc *nats.Conn) string {
	var answer struct {
		Data struct {
			Account string `json:"account"`
		} `json:"data"`
	}
	m, err := nc.Request("$SYS.REQ.USER.INFO", nil, time.Second)
	if err != nil || json.Unmarshal(m.Data, &answer) != nil || answer.Data.Account == "" {
		return account
	}
	return answer.Data.Account
}

// Check says in the log what a NATS server lacks that is not ours, or why that is not known. Coordinators work with one that lacks
// something all the same, as well as it allows.
func (r *Remote) Check(logger *slog.Logger) {
	for _, text := range r.lacks() {
		logger.Warn("the NATS server", "broker", r.url, "err", text)
	}
}

func (r *Remote) lacks() (all []error) {
	var denied error
	quiet := func(_ *nats.Conn, _ *nats.Subscription, err error) { denied = err }
	nc, err := r.connect(userCoordinator, quiet)
	if err != nil {
		return []error{err}
	}
	defer nc.Close()
	if most := nc.MaxPayload(); most < wire.MaxSize {
		all = append(all, fmt.Errorf("it allows messages of at most %d bytes, but those to workers can be larger: set max_payload to %d or more", most, wire.MaxSize))
	}
	monitor, err := r.connect(userMonitor, quiet)
	if err != nil {
		return append(all, err)
	}
	defer monitor.Close()
	name := r.account(nc)
	if err := r.probe(monitor, name); err != nil {
		all = append(all, fmt.Errorf("the user %s (account %s) gets no disconnect events from the account %s, "+
			"so a killed worker is detected only after --worker-timeout: %w; add that user to the server's system_account", userMonitor, r.account(monitor), name, errors.Join(err, denied)))
	}
	return all
}

// probe closes connections until the monitor is told of one.
func (r *Remote) probe(monitor *nats.Conn, account string) error {
	const tries, wait = 4, time.Second / 2
	told, err := monitor.SubscribeSync(closings(account))
	if err == nil {
		err = monitor.Flush()
	}
	for range tries { // another server of a cluster may not have heard of the subscription
		if err != nil {
			return err
		}
		var probe *nats.Conn
		if probe, err = r.connect(userCoordinator, func(*nats.Conn, *nats.Subscription, error) {}); err != nil {
			return err
		}
		probe.Close()
		if _, err = told.NextMsg(wait); err == nil {
			return nil
		}
		if errors.Is(err, nats.ErrTimeout) {
			err = nil
		}
	}
	return errors.New("no event arrived")
}
