package serve

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/internal/runlog"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
)

// logs sends the workers' logs of a run, and with follow what they add.
func (s *server) logs(out *stream, r *http.Request, leader *control.Service) error {
	const pause = 2 * time.Second
	ctx, q := r.Context(), r.URL.Query()
	reader := runlog.Reader{Worker: q.Get("worker")}
	if err := wire.CheckName("worker", reader.Worker); reader.Worker != "" && err != nil {
		return refuse(api.Invalid, err.Error())
	}
	url, err := s.storageOf(ctx, leader.Status().State, r.PathValue("run"))
	if err != nil {
		return err
	}
	if reader.Bucket, err = buckets.Open(ctx, url); err != nil {
		return err
	}
	records, err := reader.Next(ctx)
	if err == nil {
		err = out.begin()
	}
	for err == nil {
		for _, record := range records {
			if err := out.encoder.Encode(record); err != nil {
				return err
			}
		}
		if q.Get("follow") != "true" {
			return nil
		}
		_, _ = io.WriteString(out.to, "\n") // keeps the connection open; Flush reports a failure
		if err = out.control.Flush(); err == nil {
			err = sleep.For(ctx, pause)
		}
		if err == nil {
			records, err = reader.Next(ctx)
		}
	}
	return err
}

// storageOf returns the URL of a run that is in the state, or that has left it but is still in the coordinators' storage.
func (s *server) storageOf(ctx context.Context, state *cluster.State, name string) (string, error) {
	if state == nil {
		return "", errNoLeader
	}
	if r := state.Run(name); r != nil {
		return r.Storage, nil
	}
	if err := wire.CheckName("run", name); err != nil {
		return "", refuse(api.Invalid, err.Error())
	}
	url, linked, err := catalogue.Locate(ctx, s.config.Storage, name)
	if err != nil || linked {
		return url, err
	}
	b, err := buckets.Open(ctx, url)
	if err == nil {
		_, err = storage.ReadAll(ctx, b, wire.RecordName, api.MaxBody)
	}
	if errors.Is(err, storage.ErrNotFound) {
		return "", refuse(api.NotFound, "there is no run "+name+"; coordinator list shows all runs")
	}
	return url, err
}
