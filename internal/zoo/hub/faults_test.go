package hub_test

import (
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"pupil/internal/base/disk"
	"pupil/internal/base/random"
	"pupil/internal/base/system"
	"pupil/internal/tools/testdisk"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testlimit"
	"pupil/internal/zoo/hub"
	"pupil/storage"
)

// first applies a fault to the first n requests whose path has a part.
func first(n int, part string, fault testhub.Fault) testhub.Fault {
	var seen atomic.Int64
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.Contains(r.URL.Path, part) && seen.Add(1) <= int64(n) {
			fault(w, r, next)
		} else {
			next.ServeHTTP(w, r)
		}
	}
}

const always = 1 << 30

func answer(status int, headers ...string) testhub.Fault {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		for pair := range slices.Chunk(headers, 2) {
			w.Header().Set(pair[0], pair[1])
		}
		w.WriteHeader(status)
	}
}

// edit changes the right answer before it is sent. A body that is shorter than announced ends the connection, unless then waits.
func edit(change func(h http.Header, body []byte) []byte, then testhub.Fault) testhub.Fault {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		right := httptest.NewRecorder()
		next.ServeHTTP(right, r)
		body := change(right.Header(), right.Body.Bytes())
		maps.Copy(w.Header(), right.Header())
		w.WriteHeader(right.Code)
		_, _ = w.Write(body)
		if then != nil {
			_ = http.NewResponseController(w).Flush()
			then(w, r, next)
		}
	}
}

func cutAfter(n int, then testhub.Fault) testhub.Fault {
	return edit(func(_ http.Header, body []byte) []byte { return body[:min(n, len(body))] }, then)
}

func header(name, value string) testhub.Fault {
	return edit(func(h http.Header, body []byte) []byte {
		h.Set(name, value)
		return body
	}, nil)
}

var garble = edit(func(_ http.Header, body []byte) []byte { return append([]byte("?"), body[1:]...) }, nil)

func ignoreRange(w http.ResponseWriter, r *http.Request, next http.Handler) {
	r.Header.Del("Range")
	next.ServeHTTP(w, r)
}

func TestDownloadsRecover(t *testing.T) {
	for name, c := range map[string]struct {
		left   []byte // by an earlier process
		fault  testhub.Fault
		ranges []string
	}{
		"cut again and again":    {nil, first(5, "/blobs/", cutAfter(10, nil)), []string{"", "bytes=10-", "bytes=20-", "bytes=30-", "bytes=40-", "bytes=50-"}},
		"resumed":                {files[big][:7], nil, []string{"bytes=7-"}},
		"all there":              {files[big], nil, nil},
		"200 to a range":         {files[big][:7], ignoreRange, []string{"bytes=7-"}},
		"wrong beginning":        {[]byte("wrong"), nil, []string{"bytes=5-", ""}},
		"too long":               {append(slices.Clone(files[big]), 0), nil, []string{""}},
		"garbled once":           {nil, first(1, "/blobs/", garble), []string{"", ""}},
		"503 of the storage":     {nil, first(2, "/blobs/", answer(503)), []string{"", "", ""}},
		"502 of the hub":         {nil, first(3, "/resolve/", answer(502)), []string{""}},
		"429 with requests left": {nil, first(1, "/api/", answer(429, "Retry-After", "0", "RateLimit", `"api";r=2990;t=240`)), []string{""}},
		"429":                    {nil, first(3, "/api/", answer(429, "RateLimit", `"api";r=0;t=0`)), []string{""}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			if c.left != nil {
				testfile.Write(t, w.blob()+".incomplete", c.left)
			}
			w.Inject(c.fault)
			w.mustFetch()
			if got := w.downloads(); !slices.Equal(got, c.ranges) || len(testdisk.Files(w.path("blobs"))) != 1 {
				t.Errorf("ranges %q, want %q; blobs %v", got, c.ranges, testdisk.Files(w.path("blobs")))
			}
		})
	}
}

// A mirror may make up its ETags. Its files are checked by their length, and later by what they were.
func TestETagThatIsNoHash(t *testing.T) {
	const tag = "fa8bd71a9c3cd19e941b090cae769e861191d3d1a91044ef"
	w := newWorld(t)
	w.Inject(first(always, "/resolve/", header("X-Linked-Etag", tag)))
	testfile.Write(t, w.path("blobs", tag+".incomplete"), append(slices.Clone(files[big]), 0))
	w.mustFetch()
	w.mustFetch()
	testfile.Write(t, w.path("blobs", tag), files[big][1:])
	if w.mustFetch(); len(w.downloads()) != 2 {
		t.Error("want one download, and one to replace the damaged file")
	}
}

func TestStall(t *testing.T) {
	w := newWorld(t)
	w.client.Stall = 20 * time.Millisecond
	w.Inject(first(always, "/blobs/", func(rw http.ResponseWriter, r *http.Request, next http.Handler) {
		cutAfter(map[string]int{"": 10}[r.Header.Get("Range")], hang)(rw, r, next)
	}))
	want(t, w.fetch(repo), storage.ErrUnavailable, "no data for 20ms")
	w.client.Stall = time.Minute
	w.Inject(nil)
	w.mustFetch()
}

func TestFailures(t *testing.T) {
	for name, c := range map[string]struct {
		fault    testhub.Fault
		kind     error
		says     string
		requests int // 0: any number
	}{
		"wrong hash": {first(always, "/blobs/", garble), hub.ErrDamaged, "discarded", 0},
		"never further": {first(always, "/blobs/", func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			r.Header.Del("Range")
			cutAfter(9, nil)(w, r, next)
		}), hub.ErrUnreachable, "unexpected EOF", 0},
		"wrong range":          {first(always, "/blobs/", answer(206, "Content-Range", "bytes 5-9/10")), hub.ErrUnreachable, "206", 0},
		"rate limit":           {answer(429, "RateLimit", `"api";r=0;t=240`), hub.ErrRateLimited, "try again in 4m0s, or set HF_TOKEN", 1},
		"Retry-After":          {answer(429, "Retry-After", "90"), storage.ErrUnavailable, "in 1m30s", 1},
		"500":                  {answer(500, "X-Error-Message", "a\u009b2Jb"), hub.ErrUnreachable, "500 Internal Server Error: a\ufffd2Jb", 4},
		"Retry-After of a 503": {answer(503, "Retry-After", "Fri, 01 Jan 2100 00:00:00 GMT"), hub.ErrUnreachable, "503", 1},
		"gated":                {answer(403, "X-Error-Code", "GatedRepo", "X-Error-Message", "Awaiting a review"), hub.ErrGated, "Awaiting a review", 1},
		"disabled":             {answer(403, "X-Error-Message", "Access to this resource is disabled."), hub.ErrWithheld, "disabled", 1},
		"login page":           {answer(200), hub.ErrUnreachable, "HF_ENDPOINT", 1},
		"redirect loop":        {answer(302, "Location", "/again?Signature=secret"), hub.ErrUnreachable, "too many redirects", 0},
		"path as hash":         {first(always, "/resolve/", header("X-Linked-Etag", "../../../../escaped")), hub.ErrUnreachable, "a hash", 2},
		"path as commit":       {first(always, "/resolve/", header("X-Repo-Commit", "../../../../escaped")), hub.ErrUnreachable, "commit", 2},
		"file is gone":         {first(always, "/resolve/", answer(404, "X-Error-Code", "EntryNotFound")), storage.ErrNotFound, big, 2},
		"path in the listing": {first(always, "/api/", edit(func(http.Header, []byte) []byte {
			return []byte(`{"sha": "../../../../escaped", "siblings": []}`)
		}, nil)), hub.ErrUnreachable, "commit", 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.Inject(c.fault)
			err := w.fetch(repo)
			want(t, err, c.kind, "hf://acme/net", c.says)
			if n := len(w.Requests()); c.requests > 0 && n != c.requests || strings.Contains(err.Error(), "secret") {
				t.Errorf("%d requests: %v", n, err)
			}
			for _, name := range testdisk.Files(filepath.Dir(filepath.Dir(w.Cache))) {
				if strings.Contains(name, "escaped") || strings.Contains(name, "snapshots") || strings.HasSuffix(name, filepath.Base(w.blob())) {
					t.Errorf("there is %s", name)
				}
			}
		})
	}
}

func TestHugeFile(t *testing.T) {
	w := newWorld(t)
	w.Inject(header("X-Linked-Size", "99000000000"))
	if err := w.fetch(repo); err == nil || !strings.Contains(err.Error(), "99000000000 bytes") || len(w.downloads()) > 0 {
		t.Errorf("got %v", err)
	}
}

// failing makes some kinds of operation on the cache fail, until end is called.
func (w *world) failing(err error, ops ...string) (end func()) {
	return disk.Inject(w.Cache, func(op, _ string) error {
		if len(ops) == 0 || slices.Contains(ops, op) {
			return err
		}
		return nil
	})
}

// A full disk is noticed before the download or during it. Neither that download nor an earlier one stays behind.
func TestFullDisk(t *testing.T) {
	for op, downloads := range map[string]int{"room": 0, "write": 1, "sync": 1} {
		w := newWorld(t)
		testfile.Write(t, w.blob()+".pupil-stopped.incomplete", files[big][:10])
		end := w.failing(syscall.ENOSPC, op)
		want(t, w.fetch(repo), syscall.ENOSPC, "hf://acme/net", "make room")
		end()
		if left, got := testdisk.Files(w.path("blobs")), w.downloads(); len(left) > 0 || len(got) != downloads {
			t.Errorf("%s: the downloads %q have left %q", op, got, left)
		}
		w.mustFetch()
	}
}

func TestRemoveStopped(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	for _, ending := range []string{".pupil-stopped.incomplete", ".pupil-RUNNING.incomplete", ".python.incomplete"} {
		testfile.Write(t, w.blob()+ending, files[big][:10])
	}
	if bytes, left := w.client.RemoveStopped(), testdisk.Files(w.path("blobs")); bytes != 10 || len(left) != 3 || strings.Contains(fmt.Sprint(left), "stopped") {
		t.Errorf("%d bytes were removed, and %q are left", bytes, left)
	}
}

func TestRoomToSpare(t *testing.T) {
	const much = 1 << 60
	w := newWorld(t)
	want(t, w.open(repo).CheckRoom(t.Context(), big, much), syscall.ENOSPC, "for the job")
	if err := w.open(repo).CheckRoom(t.Context(), big, 1); err != nil || len(w.downloads()) > 0 {
		t.Errorf("with room: %v", err)
	}
	w.mustFetch()
	next := w.Publish(repo, testhub.Model{Files: files})
	if err := w.open(repo+"@"+next).CheckRoom(t.Context(), big, much); err != nil {
		t.Errorf("a blob that is there needs room: %v", err)
	}
}

// HF_HOME has no effect while HF_HUB_CACHE is set.
func TestAdviceNamesTheVariableInForce(t *testing.T) {
	w := newWorld(t)
	defer w.failing(syscall.EROFS, "mkdir")()
	t.Setenv("HUGGINGFACE_HUB_CACHE", "")
	for value, variable := range map[string]string{"": "HF_HOME", w.Cache: "HF_HUB_CACHE"} {
		t.Setenv("HF_HUB_CACHE", value)
		want(t, w.fetch(repo), hub.ErrUnwritable, "set "+variable+" to a folder that you can write to")
	}
}

func TestReadOnlyCacheAfterACommit(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	same := w.Publish(repo, testhub.Model{Files: files})
	w.Publish(repo, testhub.Model{Files: map[string][]byte{big: []byte("other weights")}})
	defer w.failing(syscall.EROFS)()
	w.client.State = t.TempDir() // as for another user
	if s := w.open(repo); s.Ref().Revision != w.commit || !s.Outdated() {
		t.Errorf("opened %s", s.URL())
	}
	if err := errors.Join(w.fetch(repo), w.fetch(repo+"@"+same)); err != nil {
		t.Error(err)
	}
}

func TestFailedUpdateKeepsTheCachedCommit(t *testing.T) {
	w := newWorld(t)
	w.mustFetch()
	w.Publish(repo, testhub.Model{Files: map[string][]byte{big: []byte("other weights"), small: files[small]}})
	w.client.Fresh = 0
	s := w.open(repo)
	if _, _, err := s.LocalFile(t.Context(), small); err != nil {
		t.Fatal(err)
	}
	w.Inject(answer(500))
	_, _, err := s.LocalFile(t.Context(), big)
	want(t, err, hub.ErrUnreachable)
	w.client.Offline = true
	w.mustFetch()
}

func TestWrongNames(t *testing.T) {
	bothHubs(t, func(t *testing.T, w *world) {
		for _, w.client.Token = range []string{"", "token"} {
			want(t, w.fetch("acme/nett"), hub.ErrNoModel, "hf://acme/nett", "spelling")
			want(t, w.fetch(repo+"@refs/pr/9"), hub.ErrNoRevision, `"refs/pr/9"`)
		}
		if n := len(w.Requests()); n != 4 || len(testdisk.Files(w.Cache)) > 0 {
			t.Errorf("%d requests, and the cache has %v", n, testdisk.Files(w.Cache))
		}
	})
}

// TestToken: the storage is on the same host as the hub but on another port, to which net/http would pass the token on.
func TestToken(t *testing.T) {
	w := newWorld(t)
	w.Publish(repo, testhub.Model{Files: files, Token: "hf_right"})
	want(t, w.fetch(repo), hub.ErrGated, w.URL+"/acme/net", "set HF_TOKEN")
	w.client.Token = "hf_other"
	want(t, w.fetch(repo), hub.ErrGated, "account of your token")
	w.Inject(answer(401, "X-Error-Message", "Invalid credentials in Authorization header"))
	want(t, w.fetch(repo+"@v1"), hub.ErrToken, "HF_TOKEN")
	w.Inject(answer(400, "X-Error-Message", "what is hf_other?"))
	want(t, w.fetch(repo+"@v1"), hub.ErrUnreachable, "what is (token)?")
	w.Inject(nil)
	w.Requests()
	w.client.Token = "hf_right"
	w.mustFetch()
	requests := w.Requests()
	for _, r := range requests {
		if r.Storage != (r.Authorization == "") {
			t.Errorf("%+v", r)
		}
	}
	if !requests[len(requests)-1].Storage {
		t.Error("the storage was not asked")
	}
}

// TestMirrorRedirects: a mirror may send everything on to the hub, which then is another host.
func TestMirrorRedirects(t *testing.T) {
	real, w := newWorld(t), newWorld(t)
	w.client.Token = "hf_secret"
	w.Inject(func(rw http.ResponseWriter, r *http.Request, _ http.Handler) {
		http.Redirect(rw, r, real.URL+r.URL.RequestURI(), http.StatusPermanentRedirect)
	})
	w.mustFetch()
	for _, r := range real.Requests() {
		if r.Authorization != "" {
			t.Errorf("%+v", r)
		}
	}
}

// TestManyAtOnce: clients share nothing but their folders, and locks are those of open files, so each stands for a process.
func TestManyAtOnce(t *testing.T) {
	w := newWorld(t)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			if err := w.fetch(repo); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if got := w.downloads(); len(got) != 1 {
		t.Errorf("%d downloads", len(got))
	}
}

func TestPythonHoldsTheLock(t *testing.T) {
	w := newWorld(t)
	path := filepath.Join(w.Cache, ".locks", "models--acme--net", filepath.Base(w.blob())+".lock")
	testfile.Write(t, path, nil)
	lock, err := os.Open(path)
	if err != nil || system.Lock(lock, false) != nil {
		t.Fatal(err)
	}
	defer lock.Close()

	w.client.Stall = time.Millisecond
	if err := w.fetch(repo); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("with a frozen holder: %v", err)
	}

	w.client.Stall = time.Minute
	testfile.Write(t, w.blob()+".1a2b3c4d.incomplete", files[big][:10])
	seen, done := make(chan int64, 1), make(chan error)
	w.client.Progress = func(n, _ int64) { seen <- n }
	go func() { done <- w.fetch(repo) }()
	if n := testlimit.Receive(t, seen, "the progress of Python's download"); n != 10 {
		t.Errorf("progress %d", n)
	}
	w.asPython(files[big])
	if err := errors.Join(os.Remove(path), lock.Close(), testlimit.Receive(t, done, "the end of the wait")); err != nil || len(w.downloads()) > 0 {
		t.Errorf("Python's download was not taken: %v", err)
	}
}

func TestInterrupted(t *testing.T) {
	w := newWorld(t)
	ctx, cancel := context.WithCancel(t.Context())
	w.client.Progress = func(int64, int64) { cancel() }
	w.Inject(first(1, "/blobs/", cutAfter(1, hang)))
	_, _, err := w.open(repo).LocalFile(ctx, big)
	want(t, err, context.Canceled)
	w.mustFetch()
	if got := w.downloads(); !slices.Equal(got, []string{"", "bytes=1-"}) {
		t.Errorf("ranges %q", got)
	}
}

// TestOddListings: whatever a model's authors write, the model opens, its licence is one printable line, and its files stay in its folder.
func TestOddListings(t *testing.T) {
	w := newWorld(t)
	w.client.Fresh = 0
	values := []string{`null`, `7`, `"other"`, `"a\n\u001b[2J"`, `["mit", 1, "bsd"]`, `{}`, `[[]]`, `"` + strings.Repeat("x", 999) + `"`}
	names := []string{"../x", "/x", `a\\b`, "c:x", "", ".", "a//b", `\u0000`}
	s := random.New(random.PurposeTest, 1)
	for range 60 {
		pick := func(from []string) string { return from[s.IntN(len(from))] }
		card := pick([]string{pick(values), fmt.Sprintf(`{"license": %s, "license_name": %s}`, pick(values), pick(values))})
		body := fmt.Appendf(nil, `{"sha": %q, "cardData": %s, "siblings": [{"rfilename": "%s"}, {"rfilename": "ok"}]}`, w.commit, card, pick(names))
		w.Inject(edit(func(http.Header, []byte) []byte { return body }, nil))
		got := w.open(repo)
		if l := got.Licence(); len(l) > 100 || strings.ContainsAny(l, "\n\x1b") || !slices.Equal(got.Files(), []string{"ok"}) {
			t.Errorf("%s: licence %q, files %q", body, l, got.Files())
		}
	}
}

func TestExpiredToken(t *testing.T) {
	w := newWorld(t)
	w.client.Token = "hf_old"
	w.Inject(func(rw http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Header.Get("Authorization") == "" {
			next.ServeHTTP(rw, r)
		} else {
			answer(401, "X-Error-Message", "OAuth token has expired")(rw, r, next)
		}
	})
	w.mustFetch()
	want(t, w.fetch("acme/private"), hub.ErrToken, "has expired", "hf auth login")
}

func TestCompanyCertificate(t *testing.T) {
	w := newWorld(t)
	proxy := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(w.client.Endpoint))
	defer proxy.Close()
	w.client.Endpoint, _ = url.Parse(proxy.URL)
	want(t, w.fetch(repo), hub.ErrUnreachable, "SSL_CERT_FILE")
	folder := t.TempDir()
	t.Setenv("REQUESTS_CA_BUNDLE", filepath.Join(folder, "missing.pem"))
	want(t, w.fetch(repo), hub.ErrUnreachable, "missing.pem", "REQUESTS_CA_BUNDLE")
	file := filepath.Join(folder, "company.pem")
	testfile.Write(t, file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: proxy.Certificate().Raw}))
	for _, bundle := range []string{file, folder} {
		t.Setenv("REQUESTS_CA_BUNDLE", bundle)
		w.open(repo)
	}
}

// A second download starts and ends in the middle of the first, as it can where locks do not work.
func TestWithoutLocks(t *testing.T) {
	w := newWorld(t)
	var overtaken atomic.Bool
	w.client.Progress = func(int64, int64) {
		if overtaken.Swap(true) {
			return
		}
		if err := os.RemoveAll(filepath.Join(w.Cache, ".locks")); err != nil {
			t.Fatal(err)
		}
		w.mustFetch()
	}
	w.Inject(first(1, "/blobs/", cutAfter(10, nil)))
	w.mustFetch()
	if blobs := testdisk.Files(w.path("blobs")); len(blobs) != 1 {
		t.Errorf("blobs %v", blobs)
	}
}

func TestGuessAsksABusyHubAgain(t *testing.T) {
	w := newWorld(t)
	w.client.Need = hub.Guessed
	w.Inject(first(2, "/api/", answer(429)))
	w.mustFetch()
}
