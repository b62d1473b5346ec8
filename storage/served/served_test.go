package served_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"pupil/internal/base/system"
	"pupil/storage"
	"pupil/storage/mem"
	"pupil/storage/served"
)

// serve returns a bucket whose requests pass through a filter, and the bucket behind it.
func serve(t *testing.T, filter func(w http.ResponseWriter, r *http.Request, next http.Handler)) (*served.Client, storage.Bucket) {
	behind, mux := mem.New(), http.NewServeMux()
	mux.Handle("/files/{key...}", served.Server{Bucket: behind, MaxUpload: 1 << 30})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { filter(w, r, mux) }))
	t.Cleanup(server.Close)
	token := func(context.Context) (string, error) { return "token", nil }
	return &served.Client{Addresses: []string{server.URL}, HTTP: server.Client(), Token: token, Patience: time.Minute}, behind
}

func TestDamagedUploadIsNotStored(t *testing.T) {
	for name, damage := range map[string]func(*http.Request){
		"a changed byte": func(r *http.Request) { r.Body = io.NopCloser(strings.NewReader("dama")) },
		"no digest":      func(r *http.Request) { r.Header.Del("Content-Digest") },
		"emptied":        func(r *http.Request) { r.Body, r.ContentLength = http.NoBody, 0 },
	} {
		client, behind := serve(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			r = r.Clone(r.Context()) // the server still needs its own body
			damage(r)
			next.ServeHTTP(w, r)
		})
		b := client.Bucket("/files")
		for _, err := range []error{storage.WriteAll(t.Context(), b, "k", []byte("data")), b.Create(t.Context(), "k", []byte("data"))} {
			if err == nil || !strings.Contains(strings.ToLower(err.Error()), "digest") {
				t.Errorf("%s: %v", name, err)
			}
		}
		if found, _ := behind.List(t.Context(), ""); len(found) > 0 {
			t.Errorf("%s: it has stored %v", name, found)
		}
	}
}

// Each kind of trouble strikes every other request.
func TestRequestsAreRepeated(t *testing.T) {
	for name, trouble := range map[string]func(http.ResponseWriter, *http.Request){
		"no leader": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"frozen": func(_ http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		},
		"killed": func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				_, _ = io.WriteString(w, "da")
				_ = http.NewResponseController(w).Flush()
			}
			panic(http.ErrAbortHandler)
		},
	} {
		var requests atomic.Int32
		client, _ := serve(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if requests.Add(1)%2 == 1 {
				trouble(w, r)
			} else {
				next.ServeHTTP(w, r)
			}
		})
		client.Silence = time.Second / 4
		b := client.Bucket("/files")
		if err := b.Put(t.Context(), "k", strings.NewReader("data"), -1); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got, err := storage.ReadAll(t.Context(), b, "k", 10); err != nil || string(got) != "data" {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestCutOffObjectIsNoShortOne(t *testing.T) {
	client, _ := serve(t, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		_, _ = w.Write(bytes.Repeat([]byte{1}, 9<<20))
		panic(http.ErrAbortHandler)
	})
	if _, err := storage.ReadAll(t.Context(), client.Bucket("/files"), "k", 1<<30); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("error %v", err)
	}
}

// cutting ends a response after some bytes.
type cutting struct {
	http.ResponseWriter
	left int
}

func (c *cutting) Write(p []byte) (int, error) {
	if c.left -= len(p); c.left < 0 {
		_, _ = c.ResponseWriter.Write(p[:len(p)+c.left])
		_ = http.NewResponseController(c.ResponseWriter).Flush()
		panic(http.ErrAbortHandler)
	}
	return c.ResponseWriter.Write(p)
}

func (c *cutting) Unwrap() http.ResponseWriter { return c.ResponseWriter }

func TestLargeDownloadContinues(t *testing.T) {
	client, _ := serve(t, func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		limit := 1 << 20
		if r.URL.Query().Get("offset") == "0" || r.URL.Query().Get("offset") == "5" {
			limit = 9 << 20
		}
		next.ServeHTTP(&cutting{w, limit}, r)
	})
	b, data := client.Bucket("/files"), bytes.Repeat([]byte("0123456789a"), 1<<20)
	for i, replaced := range []bool{false, true, false, true} {
		offset, length, want := int64(0), int64(-1), data
		if i >= 2 {
			offset, length, want = 5, 10<<20, data[5:][:10<<20]
		}
		err := storage.WriteAll(t.Context(), b, "k", data)
		r, unopened := b.Get(t.Context(), "k", offset, length)
		if err == nil && replaced {
			err = storage.WriteAll(t.Context(), b, "k", data[1:])
		}
		if err != nil || unopened != nil {
			t.Fatal(err, unopened)
		}
		if got, err := io.ReadAll(r); errors.Is(err, storage.ErrUnavailable) != replaced || bytes.Equal(got, want) == replaced {
			t.Errorf("replaced %v: %d bytes, %v", replaced, len(got), err)
		}
		r.Close()
	}
}

// fullDisk is a bucket without room.
type fullDisk struct{ storage.Bucket }

func (fullDisk) Put(context.Context, string, io.Reader, int64) error { return syscall.ENOSPC }

// Workers wait for a full disk in another way than for an outage, so they must recognise the coordinator's.
func TestFullDiskIsRecognised(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/files/{key...}", served.Server{Bucket: fullDisk{mem.New()}, MaxUpload: 1 << 30})
	client, _ := serve(t, func(w http.ResponseWriter, r *http.Request, _ http.Handler) { mux.ServeHTTP(w, r) })
	if err := storage.WriteAll(t.Context(), client.Bucket("/files"), "k", []byte("data")); !system.DiskFull(err) {
		t.Errorf("error %v", err)
	}
}
