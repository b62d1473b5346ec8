package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"pupil/coordinator/wire"
	"pupil/internal/certificate"
	"pupil/internal/data/served"
	"pupil/storage"
	"pupil/storage/location"
)

// mounter mounts the storage of a single coordinator, if that is a folder which this machine does not share.
type mounter struct {
	client *served.Client // nil: the worker knows only the broker
	logger *slog.Logger

	mu      sync.Mutex
	decided bool
}

func (f *clusterFlags) mounter(files *certificate.Source, logger *slog.Logger) *mounter {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.MaxIdleConnsPerHost = nil, 16
	if files != nil {
		transport.DialTLSContext = files.DialTLS
	}
	return &mounter{logger: logger, client: &served.Client{
		Addresses: f.addresses, HTTP: &http.Client{Transport: transport}, Patience: patience, Silence: 20 * time.Second,
		Token: func(ctx context.Context) (string, error) { return f.credential(ctx, logger) },
	}}
}

// Attach implements carry.Attacher.
func (m *mounter) Attach(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.client == nil || m.decided {
		return nil
	}
	info, err := m.client.Storage(ctx)
	if err != nil {
		return err
	}
	if info != nil && info.Served {
		remote := m.client.Bucket(served.FilesPath)
		shared, err := shares(ctx, remote, info.URL)
		if err != nil {
			return err
		}
		if !shared {
			m.logger.Info("using the coordinator's storage over HTTP, since this machine does not share it", "storage", info.URL)
			location.Mount(info.URL, remote)
		}
	}
	m.decided = info != nil // older coordinators may be upgraded
	return nil
}

// shares reports whether this process can read and delete, at a URL, a file that it has written through the coordinator.
func shares(ctx context.Context, remote storage.Bucket, url string) (bool, error) {
	key := fmt.Sprintf("%s/probe-%s-%d", wire.InputsFolder, defaultID(), time.Now().UnixNano())
	if err := storage.WriteAll(ctx, remote, key, nil); err != nil {
		return false, fmt.Errorf("the coordinator cannot write to its storage: %w", err)
	}
	if local, err := location.Open(ctx, url); err == nil {
		if _, err := storage.ReadAll(ctx, local, key, 0); err == nil && local.Delete(ctx, key) == nil {
			return true, nil
		}
	}
	return false, remote.Delete(ctx, key)
}
