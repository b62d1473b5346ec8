package model

import (
	"fmt"
	"strings"

	"pupil/storage/safetensors"
)

// attached is what pupil export has put into the model's file besides the network, and whether that includes a head.
func (m *Model) attached() (f *safetensors.File, head bool) {
	if m.source == nil || m.source.Attached == nil {
		return nil, false
	}
	_, head = m.source.Attached.Lookup("head.weight")
	return m.source.Attached, head
}

// attachedHead reads the head of an exported file.
func (m *Model) attachedHead(attached *safetensors.File) (*Head, error) {
	f := &safetensors.File{Metadata: attached.Metadata}
	for _, t := range attached.Tensors {
		t.Name = strings.TrimPrefix(t.Name, "head.")
		f.Tensors = append(f.Tensors, t)
	}
	h, err := headOf(f)
	if err == nil && (h.Width != m.Network.Features() || m.Digest != m.base) {
		err = fmt.Errorf("%w: it was fitted to other features; keep the model's own size, or fit one with pupil fit-head", ErrHead)
	}
	if err != nil {
		return nil, fmt.Errorf("%s/%s: %w", m.Folder.URL(), m.source.File, err)
	}
	h.Student = m.Digest
	return h, nil
}
