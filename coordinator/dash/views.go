package dash

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/stage"
	"pupil/internal/base/disk"
	"pupil/internal/cli/workercmd"
	"pupil/internal/job"
)

// The times and bounds of contact sheets.
const (
	drawTime   = 2 * time.Minute
	mostSheets = 16      // that are kept
	mostBytes  = 8 << 20 // of one
)

// sheets are the contact sheets that were drawn, by the job's digest. One is drawn at a time.
type sheets struct {
	drawing chan struct{}
	mu      *sync.Mutex
	kept    map[string][]byte
}

func newSheets() sheets {
	return sheets{drawing: make(chan struct{}, 1), mu: &sync.Mutex{}, kept: map[string][]byte{}}
}

func (s *sheets) get(digest string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kept[digest]
}

func (s *sheets) put(digest string, image []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.kept) >= mostSheets {
		clear(s.kept)
	}
	s.kept[digest] = image
}

// views sends what teacher and student of a run see, as a PNG.
func (s *Site) views(w http.ResponseWriter, r *http.Request, leader *control.Service) error {
	d, err := s.run(r, leader)
	if err != nil {
		return err
	}
	select {
	case s.sheets.drawing <- struct{}{}:
		defer func() { <-s.sheets.drawing }()
	case <-r.Context().Done():
		return context.Cause(r.Context())
	}
	image := s.sheets.get(d.Digest)
	if image == nil {
		if image, err = draw(r.Context(), s.Worker, d.Spec, d.Storage); err != nil {
			return &api.Error{Code: api.Refused, Text: err.Error()}
		}
		s.sheets.put(d.Digest, image)
	}
	w.Header().Set("Content-Type", "image/png")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(image) // else the other side has gone
	return nil
}

// draw lets a worker process draw a job's views, so that a cluster's coordinator never holds a teacher in memory.
func draw(ctx context.Context, worker string, spec *job.Spec, run string) ([]byte, error) {
	if worker == "" {
		return nil, errors.New("no worker executable was found next to this coordinator to draw the views; use pupil views JOB.yaml on another machine")
	}
	folder, remove, err := disk.WorkFolder(os.TempDir())
	if err != nil {
		return nil, err
	}
	defer remove()
	data, err := json.Marshal(spec) // which is YAML as well
	if err != nil {
		return nil, err
	}
	file, image := filepath.Join(folder, "job.yaml"), filepath.Join(folder, "views.png")
	if err := os.WriteFile(file, data, 0o600); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, drawTime)
	defer cancel()
	cmd := workercmd.Command{Binary: worker, Args: []string{"views", file, "--out", image}}
	if stage.Needed(spec) {
		cmd.Args = append(cmd.Args, "--storage", run)
	}
	if err := cmd.Run(ctx); err != nil {
		return nil, fmt.Errorf("the views cannot be drawn here: %.2000s", err)
	}
	info, err := os.Stat(image)
	if err == nil && info.Size() > mostBytes {
		err = fmt.Errorf("the contact sheet has %d bytes; draw it with pupil views", info.Size())
	}
	if err != nil {
		return nil, err
	}
	return os.ReadFile(image)
}
