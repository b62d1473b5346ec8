package model

import (
	"context"

	"pupil/internal/learn/cascade"
	"pupil/internal/net/nn"
)

// Quantized reports whether the model computes in integers: because it is told to, is stored that way, or was chosen as a run's int8 model.
func (m *Model) Quantized() bool { return m.Int8 || m.Config.Int8 || m.variant == cascade.Int8 }

// InInt8 returns the same network as it runs with Int8. It has no Digest.
func (m *Model) InInt8() (*Model, error) {
	other, err := NewModel(m.Network, m.State, m.Config)
	if err == nil {
		other.Int8 = true
	}
	return other, err
}

// openVariant notes how a run's best model is to run. Only a student's own folder can say so, since an exported file may lie in any.
func (m *Model) openVariant(ctx context.Context) error {
	if m.source.Written == nil || m.source.File != nn.WeightsFile {
		return nil
	}
	return m.readStored(ctx, cascade.VariantFile, 1<<10, "remove it, or choose the model again with pupil eval RUN --best", func(data []byte) error {
		v, err := cascade.DecodeVariant(data)
		m.variant = v.Model
		return err
	})
}
