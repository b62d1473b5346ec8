package agent

import (
	"context"
	"encoding/hex"
	"sync"
	"time"

	"pupil/allreduce/meshlink"
	"pupil/internal/job/wire"
)

// probeTime is how long a peer is tried before it counts as unreachable.
const probeTime = 4 * time.Second

// prober makes the probes that the answers to heartbeats ask for, one at a time.
type prober struct {
	round   int64 // of the newest; 0: none is asked for
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// follow begins a probe in place of the one before, unless it is the same. With nil, the last one's answer is no longer sent.
func (p *prober) follow(ctx context.Context, a *agent, m *wire.Probe) {
	var round int64
	if m != nil {
		round = m.Round
	}
	if round == p.round {
		return
	}
	p.stop()
	a.setProbed(nil)
	if p.round = round; m == nil {
		return
	}
	ctx, p.cancel = context.WithCancel(ctx)
	p.running.Go(func() {
		if answer := probe(ctx, m); ctx.Err() == nil {
			a.setProbed(answer)
			a.wake()
		}
	})
}

// stop returns when no probe runs any more.
func (p *prober) stop() {
	if p.cancel != nil {
		p.cancel()
	}
	p.running.Wait()
}

// probe tries all of a request's peers at once.
func probe(ctx context.Context, m *wire.Probe) *wire.Probed {
	ctx, cancel := context.WithTimeout(ctx, probeTime)
	defer cancel()
	errs := make([]error, len(m.Peers))
	var tries sync.WaitGroup
	for i, peer := range m.Peers {
		key, _ := hex.DecodeString(peer.Key) // a wrong key matches no server
		tries.Go(func() { errs[i] = meshlink.Probe(ctx, peer.Address, key) })
	}
	tries.Wait()
	answer := &wire.Probed{Round: m.Round, Failed: map[string]string{}}
	for i, err := range errs {
		if err != nil {
			answer.Failed[m.Peers[i].Worker] = wire.Clip(err.Error())
		}
	}
	return answer
}

func (a *agent) setProbed(p *wire.Probed) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.beat.Probed = p
}
