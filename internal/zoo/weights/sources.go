package weights

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"pupil/internal/base/stamp"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/origin"
	"pupil/storage"
)

// This file finds out what a model is made from.

// Sources returns those that the model's own files reveal. The model must have been opened, unless it HasSources. A file that cannot be read counts as
// missing, so an error means that the store has failed.
func (m *Model) Sources(ctx context.Context) (origin.Sources, error) {
	recorded, err := m.recorded(ctx)
	if err != nil {
		return nil, err
	}
	if inside := origin.Get(m.metadata); inside != nil {
		recorded = recorded.With(inside...)
	}
	if m.pinned != "" {
		self, err := m.self(ctx, m.Licence)
		return origin.Sources{self}.With(recorded...), err
	}
	stated, err := m.statedLicence(ctx)
	if err != nil {
		return nil, err
	}
	if recorded == nil && (m.TrainedByPupil() || m.metadata[studentMetadata] != "") {
		recorded = origin.Sources{origin.Unrecorded}
	}
	if recorded != nil && (stated == "" || stated == origin.Licence(recorded.CardLicence())) {
		return recorded, nil
	}
	self, err := m.self(ctx, cmp.Or(stated, origin.Licence(m.metadata["license"], "")))
	return recorded.With(self), err
}

// HasSources reports whether the model's folder has a record of its sources.
func (m *Model) HasSources(ctx context.Context) bool {
	recorded, _ := m.recorded(ctx) // Sources reports a store that fails.
	return recorded != nil
}

// TrainedByPupil reports whether an opened model's config.json says which job has made it.
func (m *Model) TrainedByPupil() bool { return bytes.Contains(m.Written, []byte(`"provenance"`)) }

// OwnsFolder reports whether the folder is the model's own, so that a card there is about it.
func (m *Model) OwnsFolder(ctx context.Context) bool {
	return m.folder || slices.Contains(candidates, m.File) || m.only(ctx, "") == m.File
}

func (m *Model) recorded(ctx context.Context) (origin.Sources, error) {
	data, err := m.optional(ctx, origin.File)
	return origin.Decode(data, m.File), err
}

// statedLicence returns the licence in a card that somebody has written or edited, beside weights that are not from the hub; "": there is none.
func (m *Model) statedLicence(ctx context.Context) (string, error) {
	if m.pinned != "" {
		return "", nil
	}
	card, err := m.optional(ctx, origin.CardFile)
	if card == nil || stamp.Intact(card) || !m.OwnsFolder(ctx) {
		return "", err
	}
	return origin.InCard(string(card)), nil
}

// optional reads a file that only describes the model. It returns an error only if another try may succeed.
func (m *Model) optional(ctx context.Context, name string) (data []byte, err error) {
	if r, onHub := m.Folder.(Repository); onHub && r.Has(name) != nil {
		return nil, nil
	}
	if data, err = storage.ReadAll(ctx, m.Folder, name, maxConfig); err == nil || errors.Is(err, storage.ErrUnavailable) {
		return data, err
	}
	return nil, context.Cause(ctx)
}

// self describes the model's own weights, which have a licence; "": it is not known.
func (m *Model) self(ctx context.Context, licence string) (s origin.Source, err error) {
	sum := cmp.Or(m.whole, m.fileSum)
	if sum == "" {
		sum, err = m.SHA256(ctx)
	}
	if m.pinned != "" {
		return OnHub(m.pinned, sum, licence), err
	}
	if n, known := faceNetworkOf(sum); known {
		return origin.Source{Role: origin.Weights, Name: strings.TrimSuffix(n.file, ".onnx"), SHA256: sum, Licence: n.licence}, err
	}
	s = origin.Nameless("a file of weights")
	s.SHA256, s.Licence = sum, cmp.Or(licence, origin.Unknown)
	return s, err
}

// OnHub describes the weights at an address of the hub. Their SHA-256 and their licence may be "".
func OnHub(address, sha256, licence string) origin.Source {
	ref, _ := hubref.Parse(address) // It has been checked.
	face, _ := faceNetworkOf(sha256)
	return origin.Source{Role: origin.Weights, Name: hubref.Scheme + ref.Repo, Revision: ref.Revision, SHA256: sha256, Licence: cmp.Or(licence, face.licence, origin.Unknown)}
}

// SourcesOfCopy returns those of a model of the hub from its copy in a folder, without reading the weights; nil: there is no such copy.
func SourcesOfCopy(ctx context.Context, folder storage.Bucket, address string) (origin.Sources, error) {
	s, err := readSource(ctx, folder, address)
	if s == nil {
		return nil, err
	}
	m := &Model{Folder: folder, File: s.File, Licence: s.Licence, pinned: s.Model, whole: s.Whole, fileSum: s.SHA256[s.File]}
	return m.Sources(ctx)
}
