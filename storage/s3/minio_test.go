//go:build integration

package s3_test

import (
	"bytes"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/teststore"
	"pupil/storage"
	"pupil/storage/s3"
	"pupil/storage/storagetest"
)

func TestContractOnMinIO(t *testing.T) {
	server := teststore.MinIO(t)
	storagetest.Run(t, func(t *testing.T) storage.Bucket { return open(t, server.URL(t, "")) })
	t.Run("large", func(t *testing.T) {
		b := open(t, server.URL(t, ""))
		data := pattern(70 << 20)
		if err := b.Put(t.Context(), "large", bytes.NewReader(data), -1); err != nil {
			t.Fatal(err)
		}
		if got, err := storage.ReadAll(t.Context(), b, "large", 1<<30); err != nil || !bytes.Equal(got, data) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
	})
}

// TestMinIOBehindABadNetwork: each request of each operation fails seven times, in each way.
func TestMinIOBehindABadNetwork(t *testing.T) {
	server := teststore.MinIO(t)
	n, data := between(t, server, false), pattern(6<<20)
	for _, what := range []string{"503", "429", "early", "late", "dropped", "lost", "cut", "headers"} {
		n.set(first(7, http.MethodGet, map[bool]string{true: what}[what != "dropped" && what != "lost"])) // or else there may be no store
		b, tries := n.bucket(t, server, func(c *s3.Config) { c.PartSize = 5 << 20 }), map[string]int{}
		n.set(func(r *http.Request) string {
			request := r.Method + r.URL.String()
			tries[request]++
			return map[bool]string{true: what}[tries[request] <= 7]
		})
		for key, data := range map[string][]byte{"small": data[:1000], "parts": data} {
			err := storage.WriteAll(t.Context(), b, key, data)
			got, unread := storage.ReadAll(t.Context(), b, key, 1<<30)
			if err != nil || unread != nil || !bytes.Equal(got, data) {
				t.Errorf("%s, %s: %v, %v", what, key, err, unread)
			}
		}
		err := errors.Join(storage.Create(t.Context(), b, "new", data[:1000]), b.Delete(t.Context(), "small"))
		_, missing := b.Get(t.Context(), "none", 0, -1)
		if found, unlisted := b.List(t.Context(), ""); err != nil || unlisted != nil || len(found) != 2 || !errors.Is(missing, storage.ErrNotFound) {
			t.Errorf("%s: %v, %v, %v, %v", what, found, err, unlisted, missing)
		}
	}

	n.set(func(*http.Request) string { return "" })
	b := n.bucket(t, server, func(c *s3.Config) { c.Stall, c.Retries = time.Second, 2 })
	n.set(first(9, http.MethodPut, "slow"))
	if err := storage.WriteAll(t.Context(), b, "slow", pattern(12<<20)); err != nil || len(n.log) != 1 {
		t.Errorf("a slow upload took the requests %q: %v", n.log, err)
	}
	n.set(first(9, http.MethodPut, "503"))
	if err := storage.WriteAll(t.Context(), b, "busy", data[:1000]); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("a store that stays busy: %v", err)
	}
}

func TestBucketInAnotherRegion(t *testing.T) {
	t.Setenv("MINIO_SITE_REGION", "eu-north-7")
	c := config(t, "s3://any-bucket?region=us-west-2&endpoint="+teststore.MinIO(t).Endpoint)
	if _, err := s3.Open(t.Context(), c); err == nil || !strings.Contains(err.Error(), `in the region "eu-north-7"`) {
		t.Error(err)
	}
}
