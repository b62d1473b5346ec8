package model

import (
	"context"
	"errors"

	"pupil/internal/zoo/weights"
)

// revision belongs to a model whose images an earlier release prepared differently, or whose scores it took for features.
// Its features have two digests, one for each way.
type revision struct {
	other   string // the digest that the model does not have
	locate  weights.Locator
	address string
	options weights.Options
}

// Match readies the model for a head or a gallery, which names the digest of the model that made it. If that was this model with its earlier
// preparation or at another size, the model takes that preparation and digest, and says so in Notes.
// Only the first head or gallery can change it, and only before it has
// computed anything. The digest of another model changes nothing: the caller compares it with Digest afterwards.
func (m *Model) Match(ctx context.Context, digest string) error {
	r := m.revision
	switch {
	case digest == m.Digest:
		m.settled.Store(true)
		return nil
	case r == nil || digest != r.other && sizeOf(r.other, digest) == 0:
		return m.matchSize(digest)
	case r.address == "" || m.settled.Load():
		return errors.New("it was created with different preprocessing from the head or gallery that is in use")
	}
	o := r.options
	o.Earlier = true
	old, err := Read(ctx, r.locate, r.address, o)
	if err != nil {
		return err
	}
	m.Network, m.State, m.Config, m.Digest, m.view, m.revision = old.Network, old.State, old.Config, old.Digest, old.view, old.revision
	m.base = m.Digest
	defer m.settled.Store(true)
	if old.source.ONNX != nil {
		m.Notes = append(m.Notes, "an earlier release created this head or gallery from the network's scores, so these stand in for its features; "+
			"create a new one to use the real features")
	} else {
		m.Notes = append(m.Notes, "using the preprocessing of the earlier build that created this head or gallery; a new one would match the publisher's features")
	}
	if digest != m.Digest {
		return m.matchSize(digest)
	}
	return nil
}
