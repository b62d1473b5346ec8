package command

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"pupil/internal/job/wire"
	"pupil/internal/ops/certificate"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
	"pupil/storage/served"
)

// mounter mounts the storage that the coordinators serve, if this machine cannot use it directly.
type mounter struct {
	client *served.Client // nil: the worker knows only the broker
	logger *slog.Logger

	mu      sync.Mutex
	asked   bool   // a coordinator has described the storage
	decided string // the storage for which it has; another follows coordinator storage move
}

func (f *clusterFlags) mounter(files *certificate.Source, logger *slog.Logger) *mounter {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.Proxy, transport.MaxIdleConnsPerHost = nil, 16
	if files != nil {
		transport.DialTLSContext = files.DialTLS
	}
	return &mounter{logger: logger, client: &served.Client{
		Addresses: f.addresses, Current: f.current, HTTP: &http.Client{Transport: transport}, Patience: patience, Silence: 20 * time.Second,
		Token: func(ctx context.Context) (string, error) { return f.credential(ctx, logger) },
	}}
}

// Attach implements carry.Attacher.
func (m *mounter) Attach(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.client == nil || m.decided != "" && !strings.HasPrefix(m.decided, "file:") {
		return nil
	}
	client := m.client
	if m.asked { // a run must not wait for coordinators that it may not need
		client = &served.Client{Current: client.Current, HTTP: client.HTTP, Token: client.Token, Patience: 3 * time.Second, Silence: 3 * time.Second}
	}
	info, err := client.Storage(ctx)
	switch {
	case err != nil && !m.asked:
		return err
	case err != nil, info.URL == m.decided:
		return nil
	}
	if m.asked = true; info.Served {
		remote := m.client.Bucket(served.FilesPath)
		shared, err := shares(ctx, remote, info.URL)
		if err != nil {
			return err
		}
		if !shared {
			m.logger.Info("using the coordinator's storage over HTTP, since this machine does not share it", "storage", location.Redact(info.URL))
			location.Mount(info.URL, remote)
		}
	}
	if info.Served { // else the coordinators may yet find that they share the folder, or that the bucket was served before
		m.decided = info.URL
	}
	return nil
}

// shares reports whether this process can read and delete, at a URL, a file that it has written through the coordinator.
func shares(ctx context.Context, remote storage.Bucket, url string) (bool, error) {
	key := fmt.Sprintf("%s/probe-%s-%d", wire.InputsFolder, defaultID(), time.Now().UnixNano())
	if err := storage.WriteAll(ctx, remote, key, nil); err != nil {
		return false, fmt.Errorf("the coordinator cannot write to its storage: %w", err)
	}
	quick, cancel := context.WithTimeout(ctx, 5*time.Second) // a store that is closed to this machine would be retried for long
	defer cancel()
	if local, err := buckets.Open(quick, url); err == nil {
		if _, err := storage.ReadAll(quick, local, key, 0); err == nil && local.Delete(quick, key) == nil {
			return true, nil
		}
	}
	return false, remote.Delete(ctx, key)
}
