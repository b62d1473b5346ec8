package control

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// reach is what is known of a worker's links to the others' servers.
type reach struct {
	proven map[string]time.Time // by the other's session: when the probe that reached it was asked for
	probe  *wire.Probe          // that is not answered yet; nil: none
	asked  time.Time
}

// doubtLinks has a generation's links tested again while its steps fail to come.
func (c *course) doubtLinks(now time.Time, timeout time.Duration) {
	overdue := max(timeout, time.Duration(3*c.usual*float64(time.Second)))
	if now.Sub(c.moved) > overdue && now.Sub(c.doubted) > 3*timeout {
		c.doubted = now
	}
}

// linked returns the run whose mesh a worker is in, or prepares to join; nil: there is none.
func (s *Service) linked(w *cluster.Worker) *cluster.Run {
	o := s.state.Order(w.ID)
	r := s.state.Run(o.Run)
	if r == nil || !training(r) || o.Instruction == cluster.See || w.UnfitFor(r.Run) || w.RingKey == "" || w.Relayed != "" || w.Evicted != "" {
		return nil
	}
	return r
}

// peers returns the others of a worker's mesh, with those that prepare to join it.
func (s *Service) peers(w *cluster.Worker) (r *cluster.Run, peers []*cluster.Worker) {
	if r = s.linked(w); r == nil || s.plane(r) != wire.MeshPlane {
		return nil, nil
	}
	for i := range s.state.Workers {
		if other := &s.state.Workers[i]; other.ID != w.ID && s.linked(other) == r {
			peers = append(peers, other)
		}
	}
	return r, peers
}

// proven says whether one worker of a run's mesh has reached another since there was last a reason to doubt that.
func (s *Service) proven(r *cluster.Run, from, to *cluster.Worker) bool {
	l := s.leases[from.ID]
	if l == nil {
		return true
	}
	at, ok := l.reach.proven[to.Session]
	for _, w := range []*cluster.Worker{from, to} {
		ok = ok && (w.Run != "" || !at.Before(w.Asked) || w.Prepared)
	}
	c := s.courses[r.Run]
	return ok && (c == nil || from.Run == "" || to.Run == "" || !at.Before(c.doubted))
}

// connected says whether all links between a worker and the mesh that it prepares to join are proven.
func (s *Service) connected(worker string) bool {
	w := s.state.Worker(worker)
	if w == nil {
		return true
	}
	r, peers := s.peers(w)
	return !slices.ContainsFunc(peers, func(p *cluster.Worker) bool { return !s.proven(r, w, p) || !s.proven(r, p, w) })
}

// probe takes a heartbeat's answer to the last probe, and returns the one that the worker is to make now, or nil.
func (s *Service) probe(l *lease, m wire.Heartbeat, now time.Time) *wire.Probe {
	if p := l.reach.probe; p != nil && m.Probed != nil && m.Probed.Round == p.Round {
		l.reach.probe = nil
		s.probed(m.Worker, l, p, m.Probed.Failed, now)
	}
	w := s.state.Worker(m.Worker)
	if l.reach.probe != nil || w == nil {
		return l.reach.probe
	}
	r, peers := s.peers(w)
	next := &wire.Probe{Round: now.UnixNano()}
	for _, p := range peers {
		if len(next.Peers) < wire.MaxProbes && !s.proven(r, w, p) {
			next.Peers = append(next.Peers, wire.ProbePeer{Worker: p.ID, Address: p.RingAddress, Key: p.RingKey})
		}
	}
	if len(next.Peers) > 0 {
		l.reach.probe, l.reach.asked = next, now
	}
	return l.reach.probe
}

// probed notes which peers a worker has reached, and acts on the others.
func (s *Service) probed(worker string, l *lease, p *wire.Probe, failed map[string]string, now time.Time) {
	live := map[string]bool{}
	for _, w := range s.state.Workers {
		live[w.Session] = true
	}
	maps.DeleteFunc(l.reach.proven, func(session string, _ time.Time) bool { return !live[session] })
	for _, peer := range p.Peers {
		from, to, its := s.state.Worker(worker), s.state.Worker(peer.Worker), s.leases[peer.Worker]
		switch {
		case from == nil || to == nil || its == nil || to.RingKey != peer.Key: // one of them has gone
		case failed[to.ID] == "":
			l.reach.proven[to.Session] = l.reach.asked
		case its.closed != "" || its.steady.After(l.reach.asked) || now.Sub(its.beatAt) > s.config.steadiness(): // it has stood still, which its lease deals with
		case s.linked(from) != nil && s.linked(from) == s.linked(to):
			s.unreachable(from, to, failed[to.ID], len(failed) > 1 && len(failed) == len(p.Peers))
		}
	}
}

// unreachable deals with a link that does not work. isolated says that the worker at its start has reached none of several peers.
func (s *Service) unreachable(from, to *cluster.Worker, why string, isolated bool) {
	r := s.linked(from)
	remedy := cluster.Relay
	if s.config.DataPlane == wire.MeshPlane {
		remedy = cluster.Evict
	}
	culprit := to
	switch {
	case to.Run == "":
	case from.Run == "" && (len(r.Plan.Members) > 1 || remedy == cluster.Evict), isolated: // the members reach each other
		culprit = from
	}
	_, port, _ := net.SplitHostPort(to.RingAddress)
	s.remedy(cluster.Noticed{Worker: culprit.ID, Run: r.Run, Remedy: remedy, Text: fmt.Sprintf(
		"worker %s cannot connect to worker %s at %s (%.200s); open TCP port %s between them, or start %s with a --ring-advertise that the others can reach",
		from.ID, to.ID, to.RingAddress, why, port, to.ID)})
}
