package serve

import (
	"context"
	"fmt"
	"net/http"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job/wire"
	"pupil/storage/buckets"
)

// priority raises or lowers a run's priority. A run that has stopped or failed keeps the new one for when it is resumed.
func (s *server) priority(r *http.Request, leader *control.Service) (any, error) {
	var in struct {
		Priority *int `json:"priority"`
	}
	if err := decode(r, &in); err != nil {
		return nil, err
	}
	if in.Priority == nil {
		return nil, refuse(api.Invalid, `the request has no priority; send one, such as {"priority": 1}`)
	}
	return s.setPriority(r.Context(), leader, r.PathValue("run"), *in.Priority)
}

// setPriority does not depend on the run's storage, whose failure may be the reason for the change.
func (s *server) setPriority(ctx context.Context, leader *control.Service, name string, priority int) (any, error) {
	d, err := s.detail(name, leader)
	switch {
	case err != nil:
		return nil, err
	case d.Priority == priority:
		return d.Run, nil
	case d.Phase == cluster.Finished:
		return nil, refuse(api.Refused, fmt.Sprintf("run %s has finished, so it needs no workers and no priority", name))
	}
	text := fmt.Sprintf("its priority is now %d", priority)
	if err := s.amendRecord(ctx, name, d.Storage, func(r *wire.Record) { r.Queue.Priority = priority }); err != nil {
		text += fmt.Sprintf(", but a restored cluster would find the former one in %s: %v", wire.RecordName, err)
	}
	if err := leader.Apply(ctx, cluster.Noticed{Run: name, Text: text, Priority: &priority}); err != nil {
		return nil, err
	}
	return s.answerRun(name, leader)
}

// amendRecord changes the record in a run's storage.
func (s *server) amendRecord(ctx context.Context, run, url string, change func(*wire.Record)) error {
	if err := s.mayWrite(ctx, run, url); err != nil {
		return err
	}
	s.amending.Lock()
	defer s.amending.Unlock()
	ctx, cancel := context.WithTimeout(ctx, storagePatience)
	defer cancel()
	b, err := buckets.Open(ctx, url)
	if err != nil {
		return err
	}
	record, err := wire.ReadRecord(ctx, b)
	if err != nil {
		return err
	}
	change(record)
	return put(ctx, b, *record)
}
