package model

import (
	"context"
	"strings"

	"pupil/internal/learn/cascade"
	"pupil/internal/net/nn"
)

// Quantized reports whether the model computes in integers: because it is told to, is stored that way, or was chosen as a run's int8 model.
func (m *Model) Quantized() bool { return m.Int8 || m.Config.Int8 || m.variant.Model == cascade.Int8 }

// Rough reports whether the model's larger layers compute in int8; see infer.FreezeConfig.
func (m *Model) Rough() bool { return m.halves || m.variant.Rough }

// Int8Variant says how the network runs as a run's int8 model. A MobileNetV3 bears the rough form, but others may not; docs/defaults.md has the figures.
func (m *Model) Int8Variant() cascade.Variant {
	return cascade.Variant{Version: cascade.Version, Model: cascade.Int8, Rough: strings.HasPrefix(m.Config.Architecture, "mobilenet_v3")}
}

// InInt8 returns the same network as its Int8Variant runs it. It has no Digest.
func (m *Model) InInt8() (*Model, error) {
	other, err := NewModel(m.Network, m.State, m.Config)
	if err == nil {
		other.variant = m.Int8Variant()
	}
	return other, err
}

// openVariant notes how a run's best model is to run. Only a student's own folder can say so, since an exported file may lie in any.
func (m *Model) openVariant(ctx context.Context) error {
	if m.source.Written == nil || m.source.File != nn.WeightsFile {
		return nil
	}
	return m.readStored(ctx, cascade.VariantFile, 1<<10, "remove it, or choose the model again with pupil eval RUN --best", func(data []byte) (err error) {
		m.variant, err = cascade.DecodeVariant(data)
		return err
	})
}
