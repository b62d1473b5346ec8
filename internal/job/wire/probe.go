package wire

import (
	"errors"

	"pupil/internal/ops/hostport"
)

// MaxProbes bounds the peers of a Probe.
const MaxProbes = 64

// Probe asks a worker whether it can connect to others. It rides on the answers to heartbeats, until one of these has its Probed.
type Probe struct {
	Round int64       `json:"round"` // names this request
	Peers []ProbePeer `json:"peers"`
}

// ProbePeer is a worker's server for the ring's data, as it was registered.
type ProbePeer struct {
	Worker  string `json:"worker"`
	Address string `json:"address"`
	Key     string `json:"key"`
}

func (p *Probe) validate() error {
	if p == nil {
		return nil
	}
	errs := []error{checkRange("the number of peers", len(p.Peers), 1, MaxProbes)}
	for _, peer := range p.Peers {
		errs = append(errs, CheckName("peer", peer.Worker), hostport.Check(peer.Address), checkText("key", peer.Key, 128))
	}
	return errors.Join(errs...)
}

// Probed answers a Probe.
type Probed struct {
	Round  int64             `json:"round"`
	Failed map[string]string `json:"failed,omitempty"` // why each of the peers that could not be reached could not
}

func (p *Probed) validate() error {
	if p == nil {
		return nil
	}
	errs := []error{checkRange("the number of failures", len(p.Failed), 0, MaxProbes)}
	for worker, why := range p.Failed {
		errs = append(errs, CheckName("peer", worker), checkReason(why))
	}
	return errors.Join(errs...)
}
