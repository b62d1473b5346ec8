package card

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/schema"
	"pupil/internal/job/learned"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/storage"
)

// FactsFile holds the Facts in a model's folder.
const FactsFile = "card.json"

const (
	version  = 1
	maxBytes = 64 << 20
)

// Facts are what a card says, and the model's other files do not. Like the card, they may be published.
type Facts struct {
	Commands []string `json:"commands,omitempty"` // that have made the model, as package public words them
	Images   int      `json:"images,omitempty"`   // that its run has trained on; 0: not known
	Parent   string   `json:"parent,omitempty"`   // the SHA-256 of the weights of the student that it has started from

	Provenance *nn.Provenance `json:"provenance,omitempty"` // of its run, for a model whose config.json lacks that

	Own    *Measurement `json:"own,omitempty"`    // of the network with its own outputs
	Staged *Measurement `json:"staged,omitempty"` // of that network with a quick student, in a cascade or in int8
	Head   *Head        `json:"head,omitempty"`
}

// Head is what is known about a head in the folder. It counts only while that head is there.
type Head struct {
	Key     string `json:"key"`               // see keyOf
	Command string `json:"command,omitempty"` // "": the run has fitted it

	Measurement
}

// keyOf tells heads apart by what they were fitted to, which a calibration leaves as it is.
func keyOf(h *model.Head) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q", h.Classes, slices.Sorted(maps.Keys(h.Fitted)))))
}

// SetHead records a head, and the command that has fitted it.
func (f *Facts) SetHead(h *model.Head, command string, m Measurement) {
	f.Head = &Head{keyOf(h), command, m}
}

// About returns what is known about a head, or nil. The head may be nil too.
func (f *Facts) About(h *model.Head) *Head {
	if h == nil || f.Head == nil || f.Head.Key != keyOf(h) {
		return nil
	}
	return f.Head
}

// SetRun records how a run's job has made the model. refitted says that this has learned the held-out images too.
func (f *Facts) SetRun(ctx context.Context, run storage.Bucket, j *setup.Job, refitted bool) error {
	if f.Images, f.Parent = j.Data.Count(), learned.ParentOf(ctx, j.Spec); refitted {
		f.Images += j.Refit.Count
	}
	record, err := wire.ReadRecord(ctx, run)
	if err == nil && record.Command != "" {
		f.Commands = strings.Split(record.Command, "\n")
	}
	return failure(ctx, err) // A job can be trained without a record.
}

// Read returns the facts in a folder. A file that is missing or damaged has none.
func Read(ctx context.Context, folder storage.Bucket) (Facts, error) {
	var s stored
	data, err := storage.ReadAll(ctx, folder, FactsFile, maxBytes)
	if err != nil || schema.Decode(data, version, &s) != nil {
		return Facts{}, failure(ctx, err)
	}
	return s.Facts, nil
}

type stored struct {
	Version int `json:"version"`
	Facts
}

func (f *Facts) write(ctx context.Context, folder storage.Bucket) error {
	data, err := json.MarshalIndent(stored{version, *f}, "", "  ")
	if err != nil {
		return fmt.Errorf("encode %s: %w", FactsFile, err)
	}
	return storage.WriteAll(ctx, folder, FactsFile, append(data, '\n'))
}

// failure returns an error only if it is the store's or the context's, and not that of a file.
func failure(ctx context.Context, err error) error {
	if errors.Is(err, storage.ErrUnavailable) {
		return err
	}
	return context.Cause(ctx)
}
