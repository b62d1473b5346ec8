package control

import (
	"context"

	"pupil/coordinator/cluster"
)

// Move notes where runs are after the storage has moved. No run may be under way.
func (s *Service) Move(ctx context.Context, c cluster.Moved) error {
	return s.call(ctx, func() error { return s.apply(c) })
}
