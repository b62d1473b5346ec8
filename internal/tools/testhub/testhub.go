// Package testhub is a Hugging Face hub on the loopback. It answers as the real one does: with error codes, a relative redirect for small files, and
// a redirect to a second server for large ones.
package testhub

import (
	"bytes"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// Model is a commit of a repository.
type Model struct {
	Files   map[string][]byte // all but .json and .md count as large
	Licence string
	Token   string // that opens it if it is gated
}

// Request is one that a server got.
type Request struct {
	Method, Path, Range, Authorization string
	Storage                            bool // it went to the server of large files
}

// Fault can answer in a server's place, with or without the help of its handler.
type Fault func(w http.ResponseWriter, r *http.Request, next http.Handler)

// Hub is the two servers.
type Hub struct {
	URL, StorageURL string
	Cache           string // a folder for HF_HUB_CACHE

	mu       sync.Mutex
	models   map[string]Model  // by OWNER/NAME@COMMIT
	main     map[string]string // commits, by repository
	blobs    map[string][]byte
	mirror   bool
	fault    Fault
	requests []Request
}

// New starts a hub without models, which ends with the test.
func New(t testing.TB) *Hub {
	h := &Hub{Cache: filepath.Join(t.TempDir(), "hub"), models: map[string]Model{}, main: map[string]string{}, blobs: map[string][]byte{}}
	hub, storage := http.NewServeMux(), http.NewServeMux()
	hub.HandleFunc("/api/models/{owner}/{name}/revision/{revision}", h.describe)
	hub.HandleFunc("/api/blobs/{etag}", h.serveBlob)
	files := http.NewServeMux()
	files.HandleFunc("/{owner}/{name}/resolve/{revision}/{file...}", h.resolve)
	hub.Handle("/", files)
	storage.HandleFunc("/blobs/{etag}", h.serveBlob)
	h.URL, h.StorageURL = h.start(t, hub, false), h.start(t, storage, true)
	return h
}

// Use is New for code that reads the environment: the test gets this hub, empty caches, and no token.
func Use(t testing.TB) *Hub {
	h := New(t)
	for _, pair := range h.Environment() {
		name, value, _ := strings.Cut(pair, "=")
		t.Setenv(name, value)
	}
	return h
}

// Environment points a process to this hub and its caches.
func (h *Hub) Environment() []string {
	home := filepath.Dir(h.Cache)
	return []string{
		"HF_ENDPOINT=" + h.URL, "HF_HOME=" + home, "HF_HUB_CACHE=" + h.Cache, "XDG_CACHE_HOME=" + home, "PUPIL_CACHE_DIR=",
		"HF_TOKEN=", "HUGGING_FACE_HUB_TOKEN=", "HF_TOKEN_PATH=", "HF_HUB_OFFLINE=", "TRANSFORMERS_OFFLINE=",
		"HF_HUB_ETAG_TIMEOUT=", "HF_HUB_DOWNLOAD_TIMEOUT=", "PUPIL_WEIGHTS_MIRROR=" + h.URL,
	}
}

func (h *Hub) start(t testing.TB, handler http.Handler, storage bool) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h.mu.Lock()
		h.requests = append(h.requests, Request{r.Method, r.URL.Path, r.Header.Get("Range"), r.Header.Get("Authorization"), storage})
		fault := h.fault
		h.mu.Unlock()
		if fault != nil {
			fault(w, r, handler)
		} else {
			handler.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// Publish makes a model the main branch of a repository, and returns its commit.
func (h *Hub) Publish(repo string, m Model) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	commit := fmt.Sprintf("%x", sha1.Sum(fmt.Append(nil, repo, len(h.models))))
	h.models[repo+"@"+commit], h.main[repo] = m, commit
	for name, data := range m.Files {
		h.blobs[ETag(name, data)] = data
	}
	return commit
}

// Mirror makes the hub answer as a plain mirror does: no redirects, no error codes, and 403 for unknown models.
func (h *Hub) Mirror() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.mirror = true
}

// Inject puts a fault before both servers; nil takes it away.
func (h *Hub) Inject(f Fault) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.fault = f
}

// Requests returns those since the last call.
func (h *Hub) Requests() []Request {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := h.requests
	h.requests = nil
	return all
}

// ETag is the hub's hash of a file.
func ETag(name string, data []byte) string {
	if ext := path.Ext(name); ext == ".json" || ext == ".md" {
		return fmt.Sprintf("%x", sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(data), data)))
	}
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// find returns the model of a request and its commit, or answers why there is none and returns "". The caller has the lock.
func (h *Hub) find(w http.ResponseWriter, r *http.Request) (Model, string) {
	repo, commit := r.PathValue("owner")+"/"+r.PathValue("name"), r.PathValue("revision")
	if commit == "main" {
		commit = h.main[repo]
	}
	m, ok := h.models[repo+"@"+commit]
	switch {
	case ok:
		return m, commit
	case h.main[repo] != "":
		h.refuse(w, http.StatusNotFound, "RevisionNotFound")
	case h.mirror:
		w.WriteHeader(http.StatusForbidden)
	case r.Header.Get("Authorization") == "":
		w.Header().Set("X-Error-Message", "Invalid username or password.")
		w.WriteHeader(http.StatusUnauthorized)
	default:
		h.refuse(w, http.StatusNotFound, "RepoNotFound")
	}
	return m, ""
}

func (h *Hub) refuse(w http.ResponseWriter, status int, code string) {
	if !h.mirror {
		w.Header().Set("X-Error-Code", code)
	}
	w.WriteHeader(status)
}

func (h *Hub) describe(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m, commit := h.find(w, r)
	if commit == "" {
		return
	}
	files := []map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Files)) {
		files = append(files, map[string]string{"rfilename": name})
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"sha": commit, "siblings": files, "cardData": map[string]string{"license": m.Licence}})
}

func (h *Hub) resolve(w http.ResponseWriter, r *http.Request) {
	if data, direct := h.redirect(w, r); direct {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
	}
}

// redirect answers a request for a file, unless the hub serves its content itself.
func (h *Hub) redirect(w http.ResponseWriter, r *http.Request) (data []byte, direct bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	m, commit := h.find(w, r)
	if commit == "" {
		return nil, false
	}
	data, ok := m.Files[r.PathValue("file")]
	etag := ETag(r.PathValue("file"), data)
	w.Header().Set("X-Repo-Commit", commit)
	switch token := r.Header.Get("Authorization"); {
	case m.Token != "" && token == "":
		h.refuse(w, http.StatusUnauthorized, "GatedRepo")
	case m.Token != "" && token != "Bearer "+m.Token:
		h.refuse(w, http.StatusForbidden, "GatedRepo")
	case !ok:
		h.refuse(w, http.StatusNotFound, "EntryNotFound")
	case h.mirror:
		w.Header().Set("ETag", strconv.Quote(etag))
		return data, true
	case len(etag) == 2*sha1.Size:
		w.Header().Set("X-Linked-Etag", strconv.Quote(etag))
		http.Redirect(w, r, "/api/blobs/"+etag, http.StatusTemporaryRedirect)
	default:
		w.Header().Set("X-Linked-Etag", strconv.Quote(etag))
		w.Header().Set("X-Linked-Size", strconv.Itoa(len(data)))
		http.Redirect(w, r, h.StorageURL+"/blobs/"+etag+"?Signature=secret", http.StatusFound)
	}
	return nil, false
}

func (h *Hub) serveBlob(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	data := h.blobs[r.PathValue("etag")]
	h.mu.Unlock()
	w.Header().Set("ETag", `"not the hash"`)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(data))
}
