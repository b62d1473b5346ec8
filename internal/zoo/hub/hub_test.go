package hub_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/internal/base/random"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testlimit"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/hubref"
	"pupil/storage"
)

const (
	repo  = "acme/net"
	big   = "model.safetensors"
	small = "config.json"
)

var files = map[string][]byte{
	big:   fmt.Append(nil, random.New(random.PurposeTest).Perm(20000)),
	small: []byte(`{"a": 1}`), "sub/a b#.json": []byte("{}"), "empty.json": {},
}

// world is a hub with one model, and a client with empty caches.
type world struct {
	*testhub.Hub
	t      *testing.T
	client *hub.Client
	commit string
}

func newWorld(t *testing.T) *world {
	h := testhub.New(t)
	endpoint, err := url.Parse(h.URL)
	if err != nil {
		t.Fatal(err)
	}
	return &world{Hub: h, t: t, commit: h.Publish(repo, testhub.Model{Files: files, Licence: "mit"}), client: &hub.Client{
		Endpoint: endpoint, Cache: h.Cache, State: t.TempDir(),
		Timeout: time.Minute, Brief: time.Minute, Stall: time.Minute, Pause: time.Millisecond, Fresh: time.Hour,
	}}
}

func (w *world) try(address string) (*hub.Snapshot, error) {
	ref, err := hubref.Parse(address)
	if err != nil {
		return nil, err
	}
	return w.client.Open(testlimit.For(w.t, "the hub's answer"), ref, func(key string) bool { return key == big })
}

func (w *world) open(address string) *hub.Snapshot {
	w.t.Helper()
	s, err := w.try(address)
	if err != nil {
		w.t.Fatal(err)
	}
	return s
}

// fetch opens a model and reads its weights.
func (w *world) fetch(address string) error {
	s, err := w.try(address)
	if err != nil {
		return err
	}
	path, sum, err := s.LocalFile(testlimit.For(w.t, "a download"), big)
	if err != nil {
		return err
	}
	if data, err := os.ReadFile(path); err != nil || !bytes.Equal(data, files[big]) || sum != fmt.Sprintf("%x", sha256.Sum256(data)) {
		return fmt.Errorf("%s has %d bytes and the SHA-256 %q: %w", path, len(data), sum, err)
	}
	return nil
}

func (w *world) mustFetch() {
	w.t.Helper()
	if err := w.fetch(repo); err != nil {
		w.t.Fatal(err)
	}
}

// path is one in the model's folder of the cache.
func (w *world) path(elements ...string) string {
	return filepath.Join(append([]string{w.Cache, "models--acme--net"}, elements...)...)
}

func (w *world) blob() string { return w.path("blobs", testhub.ETag(big, files[big])) }

// downloads are the ranges of the downloads of large files since the last call.
func (w *world) downloads() (ranges []string) {
	for _, r := range w.Requests() {
		if r.Storage {
			ranges = append(ranges, r.Range)
		}
	}
	return ranges
}

// asPython puts the weights into the cache as huggingface_hub does.
func (w *world) asPython(content []byte) {
	testfile.Write(w.t, w.blob(), content)
	testfile.Write(w.t, w.path("refs", "main"), []byte(w.commit))
	err := os.MkdirAll(w.path("snapshots", w.commit), 0o755)
	if err = errors.Join(err, os.Symlink("../../blobs/"+filepath.Base(w.blob()), w.path("snapshots", w.commit, big))); err != nil {
		w.t.Fatal(err)
	}
}

func want(t *testing.T, err, kind error, words ...string) {
	t.Helper()
	if !errors.Is(err, kind) {
		t.Fatalf("got %v, want %v", err, kind)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("%q is not in: %v", word, err)
		}
	}
}

func bothHubs(t *testing.T, test func(*testing.T, *world)) {
	t.Run("hub", func(t *testing.T) { test(t, newWorld(t)) })
	t.Run("mirror", func(t *testing.T) {
		w := newWorld(t)
		w.Mirror()
		test(t, w)
	})
}

func TestLayout(t *testing.T) {
	bothHubs(t, func(t *testing.T, w *world) {
		var done, total int64
		w.client.Progress = func(d, n int64) { done, total = d, n }
		s := w.open(repo)
		if err := s.Has(big); err != nil || len(w.Requests()) != 1 || len(testdisk.Files(w.Cache)) > 0 {
			t.Errorf("looking for a file downloads %v: %v", testdisk.Files(w.Cache), err)
		}
		if s.URL() != "hf://"+repo+"@"+w.commit || s.Licence() != "mit" {
			t.Errorf("%s, %s", s.URL(), s.Licence())
		}
		if objects, err := s.List(t.Context(), "model"); err != nil || !slices.Equal(objects, []storage.Object{{Key: big, Size: int64(len(files[big]))}}) {
			t.Errorf("listed %v: %v", objects, err)
		}
		for name, data := range files {
			if !bytes.Equal(testbucket.Read(t, s, name), data) {
				t.Errorf("%s differs", name)
			}
			target, _ := os.Readlink(w.path("snapshots", w.commit, name))
			if target != strings.Repeat("../", 2+strings.Count(name, "/"))+"blobs/"+testhub.ETag(name, data) {
				t.Errorf("%s leads to %q", name, target)
			}
		}
		if done != int64(len(files[big])) || total != done {
			t.Errorf("progress: %d of %d", done, total)
		}
		if got := string(testfile.Read(t, w.path("refs", "main"))); got != w.commit {
			t.Errorf("refs/main has %q", got)
		}
		_, err := s.Get(t.Context(), "head.safetensors", 0, -1)
		want(t, err, storage.ErrNotFound, "hf://acme/net/head.safetensors")
		testfile.Read(t, w.path(".no_exist", w.commit, "head.safetensors"))
		if sub := w.open(repo + "/sub"); !slices.Equal(sub.Files(), []string{"a b#.json"}) || string(testbucket.Read(t, sub, "a b#.json")) != "{}" {
			t.Errorf("the folder has %v", sub.Files())
		}

		before := testdisk.Files(w.Cache)
		want(t, storage.WriteAll(t.Context(), s, "new", nil), hub.ErrReadOnly)
		want(t, s.Delete(t.Context(), big), hub.ErrReadOnly)
		want(t, s.Has("../x"), storage.ErrKey)
		if !slices.Equal(testdisk.Files(w.Cache), before) {
			t.Errorf("the cache has changed to %v", testdisk.Files(w.Cache))
		}
	})
}

// TestWarmStart: it makes no request, not for files that are missing either, and hashes nothing.
func TestWarmStart(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	w.Requests()
	info, err := os.Stat(w.blob())
	if err != nil {
		t.Fatal(err)
	}
	testfile.Write(t, w.blob(), make([]byte, info.Size())) // which only a hash could reveal
	if err := os.Chtimes(w.blob(), time.Time{}, info.ModTime()); err != nil {
		t.Fatal(err)
	}
	for _, address := range []string{repo, repo + "@" + w.commit} {
		s := w.open(address)
		if _, sum, err := s.LocalFile(t.Context(), big); err != nil || sum != filepath.Base(w.blob()) || s.Licence() != "mit" {
			t.Errorf("%s: %s, %v", address, sum, err)
		}
		want(t, s.Has("run.json"), storage.ErrNotFound)
		w.client.Fresh = 0 // a commit is never stale
	}
	if r := w.Requests(); len(r) > 0 {
		t.Errorf("requests: %v", r)
	}
}

func TestBranchMoves(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	next := w.Publish(repo, testhub.Model{Files: files})
	w.client.Fresh = 0
	w.Requests()
	if s := w.open(repo); s.Ref().Revision != next || string(testfile.Read(t, w.path("refs", "main"))) != w.commit {
		t.Errorf("opened %s, or noted it before the cache has any of it", s.URL())
	}
	w.mustFetch()
	if got := w.downloads(); len(got) > 0 || string(testfile.Read(t, w.path("refs", "main"))) != next {
		t.Errorf("the same blob was downloaded again (%q), or the commit not noted", got)
	}
}

func hang(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() }

// TestHubHangs: a cached model opens, and the next start does not wait again.
func TestHubHangs(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	notes, _ := filepath.Glob(filepath.Join(w.client.State, "*", "asked-*"))
	if len(notes) != 1 || os.Remove(notes[0]) != nil {
		t.Fatal(notes)
	}
	w.Inject(hang)
	w.client.Brief = time.Millisecond
	w.mustFetch()
	w.client.Brief = time.Hour
	w.mustFetch()
	w.client.Timeout = time.Millisecond
	want(t, w.fetch("acme/other"), hub.ErrUnreachable, "no response for 1ms")
}

func TestOffline(t *testing.T) {
	w := newWorld(t)
	w.client.Offline = true
	want(t, w.fetch(repo), hubref.ErrOffline, "hf://acme/net", "HF_HUB_OFFLINE")

	w.asPython(files[big])
	testfile.Write(t, w.path("snapshots", w.commit, "README.md"), []byte("---\r\ntags:\r\n- a\r\nlicense: other\r\nlicense_name: 'own'\r\n---\r\nlicense: no"))
	w.mustFetch()
	s := w.open(repo)
	want(t, s.Has(small), storage.ErrNotFound, "HF_HUB_OFFLINE")
	if !s.Uncertain(small) || s.Licence() != "own" || !slices.Equal(s.Files(), []string{"README.md", big}) || len(w.Requests()) > 0 {
		t.Errorf("licence %q, files %v", s.Licence(), s.Files())
	}

	w.client.Offline = false
	w.mustFetch()
	w.client.Offline = true // now it is known that the file exists, and to go without it would be a mistake
	_, err := w.open(repo).Get(t.Context(), small, 0, -1)
	if want(t, err, hubref.ErrOffline, small); errors.Is(err, storage.ErrNotFound) || len(w.downloads()) > 0 {
		t.Errorf("got %v, or Python's file was downloaded again", err)
	}
}

func TestDamagedCache(t *testing.T) {
	cut := files[big][:100]
	for name, damage := range map[string]func(*world){
		"by Python": func(w *world) { w.asPython(cut) },
		"cut later": func(w *world) {
			w.mustFetch()
			testfile.Write(t, w.blob(), cut)
		},
		"changed later": func(w *world) {
			w.mustFetch()
			testfile.Write(t, w.blob(), make([]byte, len(files[big])))
			_ = os.Chtimes(w.blob(), time.Time{}, time.Unix(1, 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			damage(w)
			w.client.Offline = true
			want(t, w.fetch(repo), hub.ErrDamaged, big, "is damaged", "HF_HUB_OFFLINE")
			w.client.Offline = false
			w.mustFetch()
		})
	}
}

// TestCacheWithoutLinks is one of Windows, or a copy: only the hub knows the hashes of its files.
func TestCacheWithoutLinks(t *testing.T) {
	w := newWorld(t)
	testfile.Write(t, w.path("refs", "main"), []byte(w.commit))
	testfile.Write(t, w.path("snapshots", w.commit, big), []byte("wrong"))
	w.client.Offline = true
	if _, sum, err := w.open(repo).LocalFile(t.Context(), big); sum != "" || err != nil {
		t.Errorf("unchecked, it has the SHA-256 %q: %v", sum, err)
	}
	w.client.Offline = false
	w.mustFetch()
}

func TestEnvironment(t *testing.T) {
	testhub.Use(t)
	home := t.TempDir()
	testfile.Write(t, filepath.Join(home, "hf", "token"), []byte("stored\n"))
	set := func(pairs ...string) (*hub.Client, error) {
		for _, pair := range pairs {
			name, value, _ := strings.Cut(pair, "=")
			t.Setenv(name, value)
		}
		return hub.FromEnvironment()
	}
	c, err := set("HOME="+home, "HF_ENDPOINT=", "HF_HOME=", "HF_HUB_CACHE=", "XDG_CACHE_HOME=", "HF_HUB_ETAG_TIMEOUT=99999999999")
	if err != nil || c.Cache != filepath.Join(home, ".cache", "huggingface", "hub") || c.Token != "" || c.Offline || c.Timeout != 5*time.Minute ||
		c.Endpoint.String() != "https://huggingface.co" {
		t.Errorf("defaults: %+v, %v", c, err)
	}
	c, err = set("HF_HOME=~/hf", "HF_HUB_OFFLINE=yes", "HF_ENDPOINT=http://127.0.0.1:1/mirror/")
	if err != nil || c.Cache != filepath.Join(home, "hf", "hub") || c.Token != "stored" || !c.Offline || c.Endpoint.Path != "/mirror" {
		t.Errorf("HF_HOME: %+v, %v", c, err)
	}
	if c, err = set("HF_HUB_CACHE=$HOME/models", "HF_TOKEN=given"); err != nil || c.Cache != filepath.Join(home, "models") || c.Token != "given" {
		t.Errorf("HF_HUB_CACHE: %+v, %v", c, err)
	}
	if _, err := set("HF_TOKEN=two\nlines"); err == nil || strings.Contains(err.Error(), "lines") {
		t.Errorf("a bad token: %v", err)
	}
	if _, err := set("HF_ENDPOINT=mirror"); err == nil || !strings.Contains(err.Error(), "HF_ENDPOINT") {
		t.Errorf("a bad endpoint: %v", err)
	}
}
