package model

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/learn/drift"
	"pupil/storage/safetensors"
)

// This file gives a model the reference by which it notices images from another site.

// openSites gives a classifier the model's reference. A head that was fitted later gets none, since its images may be from anywhere.
func (m *Model) openSites(ctx context.Context, c *Classifier) error {
	return m.readStored(ctx, drift.File, MaxHeadBytes, "remove it, or "+evalAgain, func(data []byte) error {
		f, err := safetensors.Decode(data)
		if err == nil && f.Metadata["student"] == m.Digest && (c.Own() || f.Metadata["head"] == c.Head.origin()) {
			c.Sites, err = drift.Get(f, m.Network.Features())
		}
		return err
	})
}

// SaveSites stores a reference for the network's own classifier and for a head. Both arguments may be nil.
func (m *Model) SaveSites(ctx context.Context, r *drift.Reference, h *Head) error {
	if r == nil {
		return nil
	}
	metadata := map[string]string{"kind": "pupil sites", "student": m.Digest, "head": h.origin()}
	return safetensors.Put(ctx, m.Folder, drift.File, &safetensors.File{Metadata: metadata, Tensors: r.Tensors()})
}

// origin identifies a head by the images that it was fitted to, which a new calibration does not change. It is "" for nil.
func (h *Head) origin() string {
	if h == nil {
		return ""
	}
	return dataset.Sum(fmt.Append(nil, slices.Sorted(maps.Keys(h.Fitted))))
}
