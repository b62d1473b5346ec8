package cluster

import (
	"encoding/json"
	"errors"
	"fmt"

	"pupil/internal/base/schema"
)

type snapshot struct {
	Version int    `json:"version"`
	State   *State `json:"state"`
}

// Encode encodes the whole state. Equal states give equal bytes.
func (s *State) Encode() ([]byte, error) {
	data, err := json.Marshal(snapshot{Version: version, State: s})
	if err != nil {
		return nil, fmt.Errorf("encode state: %w", err)
	}
	return data, nil
}

// Decode decodes what Encode has encoded.
func Decode(data []byte) (*State, error) {
	var d snapshot
	if err := schema.Decode(data, version, &d); err != nil {
		return nil, fmt.Errorf("decode state: %w", err)
	}
	if d.State == nil {
		return nil, errors.New("decode state: it is missing")
	}
	if err := d.State.check(); err != nil {
		return nil, fmt.Errorf("decode state: %w", err)
	}
	return d.State, nil
}

// check holds a decoded state to what the commands rely on.
func (s *State) check() error {
	for i, w := range s.Workers {
		if i > 0 && s.Workers[i-1].ID >= w.ID {
			return fmt.Errorf("worker %q is out of order", w.ID)
		}
		if w.Task.Run != "" && s.Run(w.Task.Run) == nil {
			return fmt.Errorf("worker %q extracts features for run %q, which does not exist", w.ID, w.Task.Run)
		}
		if w.Run == "" {
			continue
		}
		if r := s.Run(w.Run); r == nil || r.Plan == nil {
			return fmt.Errorf("worker %q has a plan for run %q, which has none", w.ID, w.Run)
		}
	}
	names := make(map[string]bool, len(s.Runs))
	for _, r := range s.Runs {
		switch {
		case names[r.Run]:
			return fmt.Errorf("run %q appears twice", r.Run)
		case r.check() != nil:
			return r.check()
		case r.Plan != nil && checkLanes(r.Spec.Lanes, r.Plan.Members) != nil:
			return fmt.Errorf("run %q: %w", r.Run, checkLanes(r.Spec.Lanes, r.Plan.Members))
		case (r.Phase == Running || r.Phase == Stopping || r.Begun) && r.Plan == nil:
			return fmt.Errorf("run %q is %s without a plan", r.Run, r.Phase)
		}
		names[r.Run] = true
	}
	return nil
}
