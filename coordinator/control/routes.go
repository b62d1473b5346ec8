package control

import (
	"crypto/x509"
	"time"

	"pupil/internal/ops/certificate"
)

// newcomerTime is how long a route's handshake waits for an unknown broker's coordinator to become a member. Brokers hear of each other a moment before.
const newcomerTime = routeTLSTime - 3*time.Second

// TrustHosts lets a broker with Routes.Growing connect to the brokers on these hosts too, besides those of Routes.Peers. hosts may be called from several goroutines.
func (b *Broker) TrustHosts(hosts func() []string) { b.members.Store(&hosts) }

// isMember reports whether a certificate is valid for a host of TrustHosts, now or within newcomerTime.
func (b *Broker) isMember(c *x509.Certificate) bool {
	for late := time.After(newcomerTime); ; {
		if hosts := b.members.Load(); hosts != nil && certificate.Covers(c, (*hosts)()...) {
			return true
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-late:
			return false
		case <-b.closed:
			return false
		}
	}
}

// RouteAddress is where other brokers reach this one, as host:port. It is "" if they cannot, or if that is not known.
func (b *Broker) RouteAddress() string { return b.routes }

// Routed is the number of other brokers to which this one has a route.
func (b *Broker) Routed() int { return b.server.NumRemotes() }
