package model

import (
	"sync"

	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/weights"
)

// Teaching is what a job says about the network that is its teacher.
type Teaching struct {
	Digest string
	Source *weights.Model                               // as it was found; may be nil
	Pack   func(infer.FreezeConfig) (*nn.Frozen, error) // prepares the network for inference, or finds it prepared

	// These concern a detector. The flags are the keys of the job's teacher.head.
	Rescale, Native, Crowds bool
	Words                   func() (Words, error) // the job's classes
}

// Teach makes a new model the teacher of a job.
func (m *Model) Teach(t Teaching) error {
	m.Digest, m.base, m.source = t.Digest, t.Digest, t.Source
	m.rescales = m.Detects() && t.Rescale
	if m.source != nil {
		m.convention = m.source.Convention
	}
	if m.letterboxes() && !t.Native {
		m.convention = m.convention.Earlier()
	}
	network, unshared := m.Network, m.frozen
	m.frozen = sync.OnceValues(func() (*nn.Frozen, error) {
		if m.settled.Store(true); m.Network != network { // it was resized
			return unshared()
		}
		return t.Pack(infer.FreezeConfig{Quantized: m.Int8, Coarse: m.Coarse})
	})
	if !m.FindsOwn() || !t.Crowds {
		return nil
	}
	w, err := t.Words()
	if err != nil {
		return err
	}
	return m.expectCrowds(w)
}

// Crowded returns the classes whose boxes a detector keeps first in a crowded image, or nil if it prefers none.
func (m *Model) Crowded() []bool { return m.crowds.Wanted }
